// Front is a store that faultline knows only from a system file. It runs a node of the bundled
// Raft store, and answers clients with the habits that it finds in its working directory.
//
//	front serve FLAGS        run a node
//	front client             be the client program
//	front admin ADDRESS ACTION NAMES   list, remove or add members
//	front digest ADDRESS     print a digest of a node's own data
//	front node raft FLAGS    run the bundled store without a front, as faultline does
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "front:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) >= 2 && args[0] == "node" {
		return serveBundled(ctx, args[2:])
	}
	h, err := habits.Load()
	if err != nil {
		return err
	}
	switch {
	case len(args) >= 1 && args[0] == "serve":
		return serve(ctx, h, args[1:])
	case len(args) == 4 && args[0] == "admin":
		voters, err := askAdmin(ctx, args[1], args[2], args[3])
		fmt.Fprintln(os.Stdout, voters)
		return err
	case len(args) == 1 && args[0] == "client" && h.Helped:
		serveHelped(h)
		return nil
	case len(args) == 1 && args[0] == "client":
		return runProgram(ctx, h, os.Stdin, os.Stdout)
	case len(args) == 2 && args[0] == "digest":
		digest, err := ask(ctx, h, args[1], "digest")
		if err == nil {
			fmt.Fprintln(os.Stdout, digest)
		}
		return err
	}
	return errors.New("expected serve, client, admin, digest or node")
}
