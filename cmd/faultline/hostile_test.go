package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/scope"
)

const (
	hostileTime   = 2 * time.Second // processor time, so that other load does not matter
	hostileMemory = 200 << 20
)

// TestHostileInputs checks that untrusted files take at most two seconds and 200 MB, and that
// errors about them are short.
func TestHostileInputs(t *testing.T) {
	scope.Slow(t)
	t.Setenv("GOGC", "100") // the limit is for the default, which make raises
	if runtime.GOOS != "linux" {
		t.Skip("skipped: elsewhere the peak memory of a process has another unit")
	}
	dir := t.TempDir()
	measured(t, dir, "run", "--on", "sim", "--time", "2s", "--nemesis", "none", "--quiet")
	run, err := filepath.EvalSymlinks(filepath.Join(dir, "runs", "latest"))
	if err != nil {
		t.Fatal(err)
	}
	sparse := func(path, begin string) error {
		err := os.WriteFile(path, []byte(begin), 0o600)
		return errors.Join(err, os.Truncate(path, 8<<30))
	}
	link := func(path, _ string) error { return os.Symlink("/etc/passwd", path) }
	pipe := func(path, _ string) error {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return syscall.Mkfifo(path, 0o600)
	}
	text := func(path, text string) error { return os.WriteFile(path, []byte(text), 0o600) }
	zeros := func(path, begin string) error { // written in pieces, because this process's memory counts for its children
		f, err := os.Create(path)
		if err != nil {
			return err
		}
		_, err = f.WriteString(begin)
		for range 40 {
			_, e := f.WriteString(strings.Repeat("0,", 1<<19))
			err = errors.Join(err, e)
		}
		return errors.Join(err, f.Close())
	}
	objects := func(path, begin string) error {
		return os.WriteFile(path, []byte(begin+strings.Repeat("{},", 2<<20)+"{}]}"), 0o600)
	}
	const small = "name: s\nruns: [{name: a, on: sim, time: 1s, nemesis: none}]\n"
	const phantom = `{"index":0,"time":0,"process":0,"type":"invoke","f":"write","key":"KEY","value":1}` + "\n" +
		`{"index":1,"time":1,"process":0,"type":"ok","f":"write","key":"KEY","value":1}` + "\n" +
		`{"index":2,"time":2,"process":0,"type":"invoke","f":"read","key":"KEY","value":null}` + "\n" +
		`{"index":3,"time":3,"process":0,"type":"ok","f":"read","key":"KEY","value":2}` + "\n" + `{"end":true}` + "\n"
	for name, c := range map[string]struct {
		make     func(path, text string) error
		path     string
		text     string
		args     string
		code     int // node logs are only context, so no log causes an error
		complain string
	}{
		"aliases in a suite":      {text, "s.yaml", aliases(), "suite s.yaml --dry-run", 254, "s.yaml:"},
		"a matrix":                {text, "s.yaml", matrix(), "suite s.yaml --dry-run", 254, "s.yaml:"},
		"many faults":             {text, "f.yaml", manyFaults(), "run --on sim --time 1s --faults f.yaml", 254, "at most 100 are possible"},
		"an endless journal":      {sparse, "runs/suite-s-1/suite.jsonl", "{", "suite s.yaml --resume", 254, "the line has more than 16 MiB"},
		"a pipe as a journal":     {pipe, "runs/suite-s-1/suite.jsonl", "", "suite s.yaml --resume", 254, "not a regular file"},
		"a long plan":             {zeros, "p.json", `{"format":1,"steps":[`, "run --on sim --plan p.json", 254, "p.json"},
		"a long string in EDN":    {sparse, "h.edn", `{:process 0, :type :invoke, :f :read, :value "`, "check h.edn", 254, "h.edn"},
		"a long word in EDN":      {text, "h.edn", `{:process 0, :f :read, :type "` + strings.Repeat("x", 1<<20) + `"}`, "check h.edn", 254, "h.edn"},
		"a long transaction":      {text, "h.jsonl", `{"index":0,"time":0,"process":0,"type":"ok","f":"txn","value":[["r","x",[` + strings.Repeat("1,", 3<<20) + "1]]]}\n", "check h.jsonl", 254, "more than 1048576 values"},
		"aborted appends":         {text, "h.jsonl", aborted(), "check h.jsonl", 1, "G1a"},
		"reads of one writer":     {text, "h.jsonl", reads(), "check h.jsonl", 0, "valid"},
		"a long key":              {text, "h.jsonl", strings.ReplaceAll(phantom, "KEY", strings.Repeat("k", 1<<20)), "check --ladder h.jsonl", 1, "phantom-read on kkk"},
		"a long operation":        {text, "h.jsonl", strings.ReplaceAll(phantom, "write", strings.Repeat("w", 1<<20)), "check h.jsonl", 254, "no model supports all of these operations"},
		"a long environment":      {text, "s.yaml", strings.Replace(small, "sim", strings.Repeat("x", 1<<19), 1), "suite s.yaml --dry-run", 254, "unknown environment"},
		"a history without lines": {sparse, "h.jsonl", `{"index":0,`, "check h.jsonl", 254, "h.jsonl"},
		"endless results":         {sparse, "RUN/results.json", "{", "report RUN", 254, "bytes"},
		"an endless shard":        {sparse, "1.json", `{"shard":"1/2","seeds":1,"test":"`, "merge 1.json", 254, "1.json:1: the line has more than 16 MiB"},
		"an endless document":     {sparse, "1.json", "{\n", "merge 1.json", 254, "1.json"},
		"a pipe as a shard":       {pipe, "1.json", "", "merge 1.json", 254, "not a regular file"},
		"many groups of a shard":  {text, "1.json", manyGroups(), "merge 1.json", 1, "combinations of anomalies"},
		"a pipe as results":       {pipe, "RUN/results.json", "", "report RUN", 254, "not a regular file"},
		"a pipe as a history":     {pipe, "h.jsonl", "", "check h.jsonl", 254, "not a regular file"},
		"a pipe as a suite":       {pipe, "t.yaml", "", "suite t.yaml", 254, "not a regular file"},
		"a pipe as a plan":        {pipe, "p.json", "", "run --on sim --plan p.json", 254, "not a regular file"},
		"a link as a plan":        {link, "p.json", "", "run --on sim --plan p.json", 254, "in another folder"},
		"a link as a suite":       {link, "t.yaml", "", "suite t.yaml", 254, "in another folder"},
		"empty objects":           {objects, "RUN/results.json", `{"format":1,"verdict":"valid","faults":[`, "report RUN", 254, "more than 300000 values"},
		"an endless test.json":    {sparse, "RUN/test.json", "{", "replay RUN", 254, "bytes"},
		"an endless plan.json":    {sparse, "RUN/plan.json", "{", "replay RUN", 254, "bytes"},
		"an endless log":          {sparse, "RUN/nodes/n1/node.log", "x", "report RUN", 0, ""},
		"a pipe as a log":         {pipe, "RUN/nodes/n1/node.log", "", "report RUN", 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(filepath.Join(dir, "RUN"), os.DirFS(run)); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(dir, c.path)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), text(filepath.Join(dir, "s.yaml"), small), c.make(path, c.text)); err != nil {
				t.Fatal(err)
			}
			code, out := measured(t, dir, strings.Fields(c.args)...)
			if code != c.code || !strings.Contains(out, c.complain) || len(out) > 10_000 || code == 254 && len(out) > 2000 {
				t.Errorf("exit code %d, want %d and %q:\n%.3000s", code, c.code, c.complain, out)
			}
		})
	}
}

// TestWatchdog checks that the watchdog stops a command whose input is too expensive, even though
// each file is within its limits. The input is 1,000 runs that share 1 MiB of results through hard links.
func TestWatchdog(t *testing.T) {
	scope.Slow(t)
	t.Setenv("GOGC", "100") // the limit is for the default, which make raises
	dir := t.TempDir()
	run := filepath.Join(dir, "run")
	results := `{"format":1,"verdict":"valid","reason":"` + strings.Repeat("x", 1<<20) + `"}`
	err := errors.Join(os.Mkdir(run, 0o700), os.WriteFile(filepath.Join(run, "test.json"), nil, 0o600),
		os.WriteFile(filepath.Join(run, "results.json"), []byte(results), 0o600))
	for i := range 1000 {
		copied := filepath.Join(dir, strconv.Itoa(i))
		err = errors.Join(err, os.Mkdir(copied, 0o700))
		for _, name := range []string{"test.json", "results.json"} {
			err = errors.Join(err, os.Link(filepath.Join(run, name), filepath.Join(copied, name)))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "faultline", "compare", dir)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 254 || !bytes.Contains(out, []byte("but processing it needs more than")) {
		t.Errorf("%v:\n%.2000s", err, out)
	}
}

// manyFaults returns a file with 100,000 faults.
func manyFaults() string {
	var b strings.Builder
	b.WriteString("faults:\n a: &x {start: [a], revert: [a], probe: [a]}\n")
	for i := range 100_000 {
		b.WriteString(" " + strconv.FormatInt(int64(i)+36*36*36, 36) + ": *x\n")
	}
	return b.String()
}

// manyGroups returns the result of a shard with 9,000 different combinations of anomalies.
func manyGroups() string {
	var groups []string
	for i := range 9000 {
		groups = append(groups, fmt.Sprintf(`{"anomalies":["%d"],"count":1,"soonest":[{"seed":1}]}`, i))
	}
	return `{"shard":"1/1","seeds":1,"range":"1..9","test":{},"groups":[` + strings.Join(groups, ",") + "]}\n"
}

// aborted returns a history in which a transaction reads 40,000 appends of aborted transactions.
func aborted() string {
	var b strings.Builder
	index := 0
	event := func(typ, mop string) {
		fmt.Fprintf(&b, `{"index":%d,"time":%d,"process":0,"type":%q,"f":"txn","value":[%s]}`+"\n", index, index, typ, mop)
		index++
	}
	elements := make([]string, 40_000)
	for i := range elements {
		elements[i] = strconv.Itoa(i)
		event("invoke", `["append","x",`+elements[i]+`]`)
		event("fail", `["append","x",`+elements[i]+`]`)
	}
	event("invoke", `["r","x",null]`)
	event("ok", `["r","x",[`+strings.Join(elements, ",")+`]]`)
	return b.String() + `{"end":true}` + "\n"
}

// reads returns a history in which a transaction writes 30,000 keys, and another one reads them all.
func reads() string {
	var keys, writes, reads []string
	for i := range 30_000 {
		keys = append(keys, fmt.Sprintf(`["r","%d",null]`, i))
		writes = append(writes, fmt.Sprintf(`["w","%d",1]`, i))
		reads = append(reads, fmt.Sprintf(`["r","%d",1]`, i))
	}
	var b strings.Builder
	for i, mops := range [][]string{writes, writes, keys, reads} {
		fmt.Fprintf(&b, `{"index":%d,"time":%d,"process":0,"type":%q,"f":"txn","value":[%s]}`+"\n", i, i, []string{"invoke", "ok"}[i%2], strings.Join(mops, ","))
	}
	return b.String() + `{"end":true}` + "\n"
}

// aliases returns a suite with nine levels of nested aliases, nine on each level.
func aliases() string {
	var b strings.Builder
	b.WriteString("name: s\nruns:\n- name: a\n  nemesis: &a0 [" + strings.Repeat("kill,", 1000) + "kill]\n")
	for level := 1; level < 10; level++ {
		before := "*a" + string(rune('0'+level-1))
		b.WriteString("- name: b\n  nemesis: &a" + string(rune('0'+level)) + " [" + strings.Repeat(before+", ", 8) + before + "]\n")
	}
	return b.String()
}

// matrix returns a suite with 10^12 cells.
func matrix() string {
	axis := "[" + strings.Repeat("1,", 999) + "1]"
	return "name: s\nruns:\n- name: a\n  matrix: {nodes: " + axis + ", keys: " + axis + ", rate: " + axis + ", seed: " + axis + "}\n"
}

// TestUnrequestedAnswersAreNotPrinted checks that an unsolicited HTTP response cannot leak the
// password into the output.
func TestUnrequestedAnswersAreNotPrinted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var stored atomic.Value
	stored.Store("1")
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				q, err := http.ReadRequest(bufio.NewReader(c))
				if err != nil {
					return
				}
				if body, _ := io.ReadAll(q.Body); len(body) > 0 {
					stored.Store(string(body))
				}
				value := stored.Load().(string)
				_, _ = fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(value), value)
				time.Sleep(20 * time.Millisecond) // until the connection is idle
				_, _ = io.WriteString(c, "more "+q.Header.Get("Authorization"))
			}()
		}
	}()
	dir := t.TempDir()
	const system = "{name: x, nodes: {command: [x], ports: {client: 80}}, client: {http: {read: {request: GET /}, write: {request: PUT /, body: '{{.Value}}'}}}}"
	if err := os.WriteFile(filepath.Join(dir, "x.yaml"), []byte(system), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("FAULTLINE_SECRET", "secret")
	cmd := exec.CommandContext(t.Context(), "faultline", "run", "--system", "./x.yaml", "--nodes", l.Addr().String(), "--time", "1s",
		"--keys", "1", "--opt", "user=tester", "--opt", "password-env=FAULTLINE_SECRET", "--verbose")
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the verdict does not matter
	if text := string(out); !strings.Contains(text, "operations") || strings.Contains(text, "dGVzdGVyOnNlY3JldA==") {
		t.Errorf("the output is wrong:\n%s", text)
	}
}

// measured runs faultline and fails the test if it exceeds the limits.
func measured(t *testing.T, dir string, args ...string) (code int, out string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "faultline", args...)
	cmd.Dir = dir
	var buf bytes.Buffer
	cmd.Stdout, cmd.Stderr = &buf, &buf
	_ = cmd.Run() // the process state has the exit code
	if ctx.Err() != nil {
		t.Fatalf("%v hangs", args)
	}
	s := cmd.ProcessState
	took := s.UserTime() + s.SystemTime()
	usage, ok := s.SysUsage().(*syscall.Rusage)
	if !ok {
		t.Fatal("the system does not say how much memory was needed")
	}
	peak := usage.Maxrss << 10
	t.Logf("%v and %d MB", took.Round(time.Millisecond), peak>>20)
	if took > hostileTime || peak > hostileMemory {
		t.Errorf("%v needed %v and %d MB; at most %v and %d MB are allowed", args, took, peak>>20, hostileTime, hostileMemory>>20)
	}
	return s.ExitCode(), buf.String()
}
