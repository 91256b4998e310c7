package command

import (
	"archive/zip"
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
	"github.com/faultline-dev/faultline/workloads"
)

// TestMain lets the test binary perform the commands that serve starts. The workload "crash" panics.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && slices.Contains([]string{"check", "report", "compare"}, os.Args[1]) {
		env := Default()
		env.Workloads = append(env.Workloads, workloads.Workload{Name: "crash", Check: func(checker.Promise, checker.Budget) []checker.Checker {
			panic("\x1b[2J")
		}})
		os.Exit(Main(os.Args[1:], env))
	}
	m.Run()
}

// TestCrashesOfChecks checks that a crash of check has its own exit code, prints no terminal escape
// sequences, and does not end the server that asked for the check.
func TestCrashesOfChecks(t *testing.T) {
	f := record(t, rundir.Test{System: "raft"})
	if err := errors.Join(f.WriteTest(rundir.Test{Workload: "crash"}), os.WriteFile(f.HistoryPath(), []byte(`{"end":true}`+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err := childCommands{}.Check(t.Context(), f.Path, "auto", "auto")
	if err == nil || !strings.Contains(err.Error(), "exit status 253") || strings.Contains(err.Error(), "\x1b") {
		t.Errorf("got %q", err)
	}
}

func TestServeWritesReports(t *testing.T) {
	f := record(t, rundir.Test{System: "raft"})
	if err := (childCommands{}).Report(t.Context(), f.Path); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Read(rundir.IndexFile); err != nil {
		t.Error(err)
	}
}

// simulated performs a run in the simulator, and returns the name of its folder in dir.
func simulated(t *testing.T, dir, flags string) string {
	t.Helper()
	env, out := quiet()
	if code := Main(append(strings.Fields("run --on sim --quiet "+flags), "--runs", dir), env); code > 2 {
		t.Fatalf("exit %d:\n%s", code, out)
	}
	return rundir.LatestIn(dir)
}

// served returns the server's answer to a GET request, or to a POST request if there is a form.
func served(t *testing.T, address string, form url.Values) string {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	if form != nil {
		q.Method = http.MethodPost
		q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		q.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	res, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	page, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%s %v: %s %v\n%s", address, form, res.Status, err, page)
	}
	return string(page)
}

// TestServeChecksAgain checks a run again through its page, with the choices that the form offers.
func TestServeChecksAgain(t *testing.T) {
	dir := t.TempDir()
	run := simulated(t, dir, "--workload register --seed 1 --time 2s")
	address := serving(t, dir)
	for _, form := range []url.Values{
		{"model": {"auto"}, "engine": {"auto"}}, {"model": {"cas-register"}, "engine": {"fast"}}, {"model": {"auto"}, "engine": {"search"}},
	} {
		if page := served(t, address+"runs/"+run+"/check", form); !strings.Contains(page, "Checked again") {
			t.Errorf("%v:\n%s", form, page)
		}
	}
}

// TestServeKeepsTheRunWithAnotherEngine checks that an engine changes neither the level nor the other checks.
func TestServeKeepsTheRunWithAnotherEngine(t *testing.T) {
	for flags, verdict := range map[string]string{
		"--bug start-needs-snapshot --seed 1":                                              "invalid",
		"--workload lock,register,cache --nemesis partition --opt vary=false --seed 1":     "valid",
		"--opt reads=local --level promised --nemesis partition --opt vary=false --seed 1": "valid",
	} {
		dir := t.TempDir()
		run := simulated(t, dir, flags)
		page := served(t, serving(t, dir)+"runs/"+run+"/check", url.Values{"model": {"auto"}, "engine": {"porcupine"}})
		_, checked, _ := strings.Cut(page, "Checked again just now")
		badge, _, _ := strings.Cut(checked, "</span>")
		if !strings.HasSuffix(badge, ">"+verdict) || !strings.Contains(checked, "<option selected>porcupine") {
			t.Errorf("%s: expected %s and the chosen engine, got\n%s", flags, verdict, checked)
		}
	}
}

// TestServeShowsTheCommandsReport checks that a run without its index.html has the page that `faultline report`
// writes, and that the run's archive is enough to write this page.
func TestServeShowsTheCommandsReport(t *testing.T) {
	dir := t.TempDir()
	name := simulated(t, dir, "--bug stale-read --nemesis partition --seeds 1..50")
	run, address := filepath.Join(dir, name), serving(t, dir)+"runs/"+name
	index := filepath.Join(run, rundir.IndexFile)
	const claim = "It needs the partition: 0 of 40 runs without."
	summary := `{"format":2,"summary":{"sentences":["` + claim + `"]}}`
	if err := errors.Join(os.WriteFile(filepath.Join(run, experiments.File), []byte(summary), 0o600), os.Remove(index)); err != nil {
		t.Fatal(err)
	}
	shown, archive := served(t, address+"/index.html", nil), served(t, address+"/download.zip", nil)
	if !missing(index) {
		t.Error("the server has written into the run's folder")
	}

	files, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.RemoveAll(run), os.CopyFS(dir, files), childCommands{}.Report(t.Context(), run)); err != nil {
		t.Fatal(err)
	}
	written, err := os.ReadFile(index)
	if err != nil || string(written) != shown || !strings.Contains(shown, "0 of 40 runs") {
		t.Errorf("the archive gives a page of %d bytes, and the server one of %d bytes; both need the experiments; %v", len(written), len(shown), err)
	}
}

func TestReportWritesOnePageToAFile(t *testing.T) {
	run, page := record(t, rundir.Test{System: "raft"}).Path, filepath.Join(t.TempDir(), "page.html")
	for problem, args := range map[string][]string{
		"name one run":    {"report", "--html", page, run, run},
		"would overwrite": {"report", "--html", filepath.Join(run, rundir.TestFile), run},
	} {
		if env, out := quiet(); Main(args, env) != 254 || !strings.Contains(out.String(), problem) || !missing(page) {
			t.Errorf("%q: %s", args, out)
		}
	}
}

// serving starts a server for the runs in dir until the test ends, and returns its URL.
func serving(t *testing.T, dir string) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	env, _ := quiet()
	env.Stdout = w
	c := newServeCmd(&env)
	c.SetArgs([]string{"--write", "--listen", "127.0.0.1:0", dir})
	ended := make(chan error, 1)
	go func() {
		err := c.ExecuteContext(ctx)
		_ = w.CloseWithError(io.EOF)
		ended <- err
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	line, _ := bufio.NewReader(r).ReadString('\n')
	address := regexp.MustCompile(`http://[^/]+/`).FindString(line)
	if address == "" {
		t.Fatalf("the server printed %q", line)
	}
	return address
}

func TestVisitorsHoldLittleMemory(t *testing.T) {
	address := strings.Trim(strings.TrimPrefix(serving(t, t.TempDir()), "http:"), "/")
	ask := func(header string, wait time.Duration) (net.Conn, string) {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		_ = c.SetDeadline(time.Now().Add(wait))
		_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: localhost\r\n"+header+"\r\n")
		status, _ := bufio.NewReader(c).ReadString('\n')
		return c, status
	}
	c, status := ask(strings.Repeat("A:\r\n", maxHeader), time.Minute)
	if _ = c.Close(); !strings.Contains(status, "431") {
		t.Errorf("the answer to a long header is %q", status)
	}
	for range maxConnections {
		if _, status := ask("", time.Minute); !strings.Contains(status, "200") {
			t.Fatalf("got %q", status)
		}
	}
	if _, status := ask("", 200*time.Millisecond); status != "" {
		t.Errorf("one connection too many got the answer %q", status)
	}
}
