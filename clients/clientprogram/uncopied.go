package clientprogram

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// uncopied returns a suffix for the error of a program that did not start in its container, if its command
// names something that works only on this machine. Otherwise it returns "".
func (d *Driver) uncopied() string {
	if !d.InContainer() {
		return ""
	}
	exists := func(path string) bool {
		if !filepath.IsAbs(path) {
			path = filepath.Join(d.system.Drivers.Program.Dir, path)
		}
		_, err := os.Lstat(path)
		return err == nil
	}
	for word := range strings.FieldsSeq(strings.Join(d.system.Drivers.Program.Command, " ")) {
		path := filepath.Clean(strings.Trim(word, `"';`))
		switch {
		case path == "." || !exists(path):
		case exists(filepath.Join(path, "..", "..", "pyvenv.cfg")):
			return fmt.Sprintf("\n%s is in a virtual environment, which cannot be copied into a container. "+
				"Run python3 instead, and put the libraries into the image (--opt client-packages=python3,python3-redis) "+
				"or beside your program (pip install --target . -r requirements.txt)", path)
		case !filepath.IsAbs(path) && strings.Contains("/"+filepath.ToSlash(path), "/."):
			return fmt.Sprintf("\nThe container gets a copy of %s without hidden files, so it lacks %s: "+
				"move that, or put it into the image", d.system.Drivers.Program.Dir, path)
		}
	}
	return ""
}
