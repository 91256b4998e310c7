// Package felt_test checks that a fault counts only if the system felt it. Its small systems run as
// copies of the test binary, and are declared in system files, as a user's would be.
package felt_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func TestMain(m *testing.M) {
	var err error
	switch args := append(os.Args, "")[1:]; args[0] {
	case "locks":
		err = http.ListenAndServe(args[1], &locks{holders: map[string]lease{}, data: map[string]any{}})
	case "renewing":
		err = renewing()
	case "forwarding":
		err = forwarding(args[1], args[2], args[3], args[4], args[5])
	default:
		m.Run()
	}
	if err != nil {
		panic(err)
	}
}

// run tests the system of a file, in which SELF stands for the test binary.
func run(t *testing.T, file string, test faultline.Test) faultline.Run {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	lab := testlab.Lab()
	lab.Folder, test.System = t.TempDir(), filepath.Join(t.TempDir(), "system.yaml")
	if err := os.WriteFile(test.System, []byte(strings.ReplaceAll(file, "SELF", fmt.Sprintf("%q", self))), 0o600); err != nil {
		t.Fatal(err)
	}
	run, err := lab.Run(t.Context(), test)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// request is a line of the client protocol. The server of locks gets it unchanged.
type request struct {
	ID    int    `json:"id"`
	F     string `json:"f"`
	Key   string `json:"key"`
	Value struct {
		Owner string  `json:"owner"`
		TTL   float64 `json:"ttl"`
		Value any     `json:"value"`
	} `json:"value"`
}

type answer struct {
	ID    int    `json:"id"`
	Type  string `json:"type"`
	Value any    `json:"value"`
}

type lease struct {
	owner string
	until time.Time
}

// locks is a correct server of locks with leases.
type locks struct {
	mu      sync.Mutex
	holders map[string]lease
	data    map[string]any
}

func (l *locks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q request
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	a, free := answer{ID: q.ID, Type: "ok"}, time.Now().After(l.holders[q.Key].until)
	switch holds := !free && l.holders[q.Key].owner == q.Value.Owner; {
	case q.F == "acquire" && free, q.F == "renew" && holds:
		l.holders[q.Key] = lease{q.Value.Owner, time.Now().Add(time.Duration(q.Value.TTL * float64(time.Second)))}
	case q.F == "release" && holds:
		delete(l.holders, q.Key)
	case q.F == "load":
		a.Value = l.data[q.Key]
	case q.F == "store":
		l.data[q.Key] = q.Value.Value
	default:
		a.Type = "fail"
	}
	_ = json.NewEncoder(w).Encode(a)
}

// call sends an HTTP request and returns the body of the answer.
func call(method, url, body string) (string, error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	return string(b), err
}

// renewing is a client program that renews its latest lease in the background, as lock libraries do. Its
// lock is safe as long as the program is never stopped.
func renewing() error {
	var node struct{ Address string }
	lines := bufio.NewScanner(os.Stdin)
	lines.Scan()
	if err := json.Unmarshal(lines.Bytes(), &node); err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, `{"operations": ["acquire", "release", "load", "store"]}`)
	acquires := make(chan string)
	go func() {
		renew := ""
		for {
			select {
			case line := <-acquires:
				renew = strings.Replace(line, "acquire", "renew", 1)
			case <-time.After(100 * time.Millisecond):
				_, _ = call(http.MethodPost, "http://"+node.Address, renew)
			}
		}
	}()
	for lines.Scan() {
		line, err := call(http.MethodPost, "http://"+node.Address, lines.Text())
		if err != nil {
			return err
		}
		if strings.Contains(lines.Text(), "acquire") {
			acquires <- lines.Text()
		}
		fmt.Fprint(os.Stdout, line)
	}
	return nil
}

// forwarding is a node of a register store in which n1 has all data, and the others forward to it. They
// use the address in nodes or, if direct is "true", the one that n1 announces in the folder dir.
func forwarding(name, listen, nodes, direct, dir string) error {
	announced := filepath.Join(dir, "n1")
	var data sync.Map
	if name == "n1" {
		if err := os.WriteFile(announced, []byte(listen), 0o600); err != nil {
			return err
		}
	}
	return http.ListenAndServe(listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if name == "n1" {
			if r.Method == http.MethodPut {
				data.Store(r.URL.Path, string(body))
			}
			value, _ := data.LoadOrStore(r.URL.Path, "null")
			fmt.Fprint(w, value)
			return
		}
		primary, _, _ := strings.Cut(strings.TrimPrefix(nodes, "n1="), ",")
		if direct == "true" {
			b, _ := os.ReadFile(announced)
			primary = string(b)
		}
		value, err := call(r.Method, "http://"+primary+r.URL.Path, string(body))
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
		}
		fmt.Fprint(w, value)
	}))
}
