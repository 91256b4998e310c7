// Manpages writes a man page for each command. Their date is SOURCE_DATE_EPOCH, if that is set.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/spf13/cobra/doc"

	"github.com/faultline-dev/faultline/cmd/faultline/command"
)

func main() {
	version := flag.String("version", "dev", "version of the release")
	folder := flag.String("o", ".", "existing folder for the pages")
	flag.Parse()
	root := command.Root()
	root.DisableAutoGenTag = true
	header := &doc.GenManHeader{Section: "1", Source: "faultline " + *version}
	if err := doc.GenManTree(root, header, *folder); err != nil {
		fmt.Fprintln(os.Stderr, "manpages:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}
