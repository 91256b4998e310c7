package contents_test

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/internal/run/contents"
	"github.com/faultline-dev/faultline/options"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// inProject makes a project the working folder. Each of its files has the text "old".
func inProject(t *testing.T) {
	t.Helper()
	root := t.TempDir()
	for name := range strings.FieldsSeq("app/lock.py app/lib/util.py app/data.txt app/progress.txt app/results/x " +
		"app/.venv/site-packages/driver.py shared/main.py shared/helper.py bin/interpreter faults.yaml other/x.py") {
		write(t, filepath.Join(root, name), "old")
	}
	t.Chdir(filepath.Join(root, "app"))
	t.Setenv("PATH", filepath.Join(root, "bin"))
}

func TestOnlyThePartsOfAProgramCount(t *testing.T) {
	s := contents.Subject{
		Client: "interpreter ../shared/main.py --data=data.txt",
		Files:  []string{"../faults.yaml", ""}, Results: []string{"results"},
	}
	for file, want := range map[string]string{
		"lock.py":                       "the file lock.py has changed",
		"lib/util.py":                   "the folder lib has changed",
		"plugin.py":                     "the file plugin.py is new",
		"data.txt":                      "the file data.txt has changed",
		".venv/site-packages/driver.py": "the folder .venv has changed",
		"../shared/helper.py":           "the file ../shared/helper.py has changed",
		"../bin/interpreter":            "the program interpreter has changed",
		"../faults.yaml":                "the file ../faults.yaml has changed",
		"progress.txt":                  "",
		"known.yaml":                    "",
		"results/y":                     "",
		"old/hunt-1/hunt.jsonl":         "",
		"lib/__pycache__/util.pyc":      "",
		"../other/x.py":                 "",
	} {
		t.Run(file, func(t *testing.T) {
			inProject(t)
			if err := os.Symlink("..", "lib/loop"); err != nil {
				t.Fatal(err)
			}
			before := contents.Read(t.Context(), s)
			text := "new" // the same size
			if strings.Contains(file, "site-packages") {
				text = "newer"
			}
			write(t, file, text)
			got := contents.Read(t.Context(), s).Differs(before.Digests)
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestASystemFileHasItsFilesAndImages(t *testing.T) {
	inProject(t)
	const client = "ports: {http: 80}}\nclient: {http: {read: {request: GET /x}, write: {request: PUT /x}}}\n"
	ids := map[string]string{}
	docker := clients.Environment{Images: true}
	docker.ImageIDs = func(_ context.Context, _ clients.System, _ options.Values, names []string) (map[string]string, error) {
		return map[string]string{names[0]: ids[names[0]]}, nil
	}
	read := func(nodes string, on clients.Environment) contents.Contents {
		text := "name: store\nnodes: {" + nodes + ", " + client
		if old, _ := os.ReadFile("store.yaml"); string(old) != text {
			write(t, "store.yaml", text)
		}
		system, err := systemfile.Open("./store.yaml")
		if err != nil {
			t.Fatal(err)
		}
		return contents.Read(t.Context(), contents.Subject{System: system, On: on})
	}
	expect := func(now contents.Contents, before contents.Digests, want string) {
		t.Helper()
		if got := now.Differs(before); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	const process = `command: [interpreter, lock.py, "{{.Listen.http}}"]`
	before := read(process, clients.Environment{}).Digests
	expect(read(process, clients.Environment{}), before, "")
	expect(read(process+", env: {A: b}", clients.Environment{}), before, "the file store.yaml has changed")
	before = read(process, clients.Environment{}).Digests
	write(t, "lib/util.py", "new")
	expect(read(process, clients.Environment{}), before, "the folder lib has changed")

	const image = `image: store:dev, env: {PEERS: "{{.Nodes.http}}"}`
	first := read(image, docker)
	ids["store:dev"] = "1" // the first run has pulled it
	expect(read(image, docker), first.Digests, "faultline cannot tell whether the image store:dev has changed")
	maps.Copy(first.Digests, first.Pulled(t.Context()))
	write(t, "lib/util.py", "no part of the image")
	expect(read(image, docker), first.Digests, "")
	ids["store:dev"] = "2"
	expect(read(image, docker), first.Digests, "the image store:dev has changed")

	running := read(image, clients.Environment{Addressed: true})
	expect(running, running.Digests, "faultline cannot tell whether the cluster that was already running has changed")
}

func TestTheLatestChangeOfAFileIsKnown(t *testing.T) {
	inProject(t)
	written := time.Now()
	s := contents.Subject{Client: "interpreter lock.py"}
	if got := contents.Read(t.Context(), s).ModifiedAfter(written); got != "" {
		t.Errorf("got %q", got)
	}
	if err := os.Chtimes("lock.py", time.Time{}, time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if got := contents.Read(t.Context(), s).ModifiedAfter(written); got != "lock.py" {
		t.Errorf("got %q", got)
	}
}

func TestTheVariablesThatASubjectUsesCount(t *testing.T) {
	inProject(t)
	read := func(fromCompose string) contents.Contents {
		compose := &clients.Compose{Variables: map[string]string{"FSYNC": fromCompose}, Inputs: []string{"../other"}}
		system := clients.System{
			Startup: clients.Startup{Compose: compose},
			File:    clients.File{Path: "store.yaml", Source: "client: {password-env: LOGIN}"},
		}
		return contents.Read(t.Context(), contents.Subject{System: system, Client: "interpreter lock.py ${LEASE}"})
	}
	before := read("always").Digests
	expect := func(fromCompose, want string) {
		t.Helper()
		now := read(fromCompose)
		if got := now.Differs(before); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		before = now.Digests
	}
	t.Setenv("UNUSED", "1")
	expect("always", "")
	expect("no", "a variable has changed")
	for _, name := range []string{"LOGIN", "LEASE"} {
		t.Setenv(name, "1")
		expect("no", "a variable has changed")
	}
	write(t, "../other/x.py", "new")
	expect("no", "the mount or build ../other has changed")
}
