package serve

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const evil = `<script>alert(1)</script>"'><img src=x onerror=alert(1)>`

// made writes a run in which every text is hostile, and returns its name.
func made(t *testing.T, dir string, seed uint64, v checker.Verdict) string {
	t.Helper()
	f, err := rundir.Create(dir, "raft", "register", time.Date(2026, 11, 23, 3, 36, 10, 0, time.UTC), seed)
	if err != nil {
		t.Fatal(err)
	}
	file, err := f.CreateHistory()
	if err != nil {
		t.Fatal(err)
	}
	w := history.NewWriter(file)
	for _, op := range []history.Event{
		{Process: 0, Type: history.Invoke, F: evil, Key: evil, Value: evil, Node: evil},
		{Time: 5, Process: 0, Type: history.Info, F: evil, Key: evil, Value: evil, Node: evil, Error: evil},
	} {
		if err = w.Write(op); err != nil {
			t.Fatal(err)
		}
	}
	if err = errors.Join(w.Close(), file.Close()); err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{
		Verdict: v, System: "raft" + evil, Version: evil, Workload: evil, Nemesis: []string{evil}, On: evil, Seed: seed, Reproduce: evil,
		Started: time.Date(2026, 11, 23, 3, 36, 10, 0, time.UTC), Duration: time.Second, Reason: evil,
		Faults: []rundir.Fault{{Fault: evil, Targets: []string{evil}, Evidence: map[string]any{evil: evil}}},
		Power:  coverage.Detail{Missing: []string{evil}},
	}
	if v == checker.Invalid {
		r.Anomalies = []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: evil, Key: evil, Explain: evil, Ops: []int{0}}}}
	}
	test := rundir.Test{System: evil, Nodes: []string{evil}, Argv: []string{evil}, Options: map[string]string{evil: evil}, Started: r.Started}
	log, err := f.NodeLog("n1", "raft.log")
	if err != nil {
		t.Fatal(err)
	}
	_, err = log.Write([]byte("2026-11-23T03:36:10Z " + evil + "\n"))
	if err = errors.Join(err, log.Close(), f.WriteTest(test), f.WriteResults(r), reports.Render(f)); err != nil {
		t.Fatal(err)
	}
	return f.Name()
}

// commands stands in for the commands. Its pages name the runs, and its checks call `check`.
type commands struct{ check func() rundir.Results }

func (c commands) Check(context.Context, string, string, string) (rundir.Results, error) {
	return c.check(), nil
}

func (commands) Report(context.Context, string) error { return nil }

func (commands) Page(_ context.Context, run string) ([]byte, error) {
	return []byte("report of " + run), nil
}

func (commands) Compare(_ context.Context, runs []string) ([]byte, error) {
	return []byte("comparison of " + strings.Join(runs, " and ")), nil
}

func start(t *testing.T, dir string, o Options) *httptest.Server {
	t.Helper()
	if o.Commands == nil {
		o.Commands = commands{}
	}
	s, err := New(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(s)
	t.Cleanup(func() {
		srv.Close()
		_ = s.Close()
	})
	return srv
}

func get(t *testing.T, address string, change func(*http.Request)) (int, http.Header, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(r)
	}
	res, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var b bytes.Buffer
	if _, err := b.ReadFrom(res.Body); err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, res.Header, b.String()
}

func TestHostileRunsAreEscaped(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a, b := made(t, dir, 1, checker.Invalid), made(t, dir, 2, checker.Valid)
	srv := start(t, dir, Options{})
	for _, path := range []string{
		"/", "/?page=46116860184273880", "/?q=" + url.QueryEscape(evil), "/?q=raft&sort=" + url.QueryEscape(evil), "/trends", "/runs/" + a + "/", "/runs/" + b + "/",
		"/runs/" + a + "/index.html", "/compare?run=" + a + "&run=" + b, "/runs/" + url.PathEscape(evil) + "/", "/compare?run=" + url.QueryEscape(evil),
	} {
		code, h, body := get(t, srv.URL+path, nil)
		if strings.Contains(body, "<script>alert") || strings.Contains(body, "<img src=x") {
			t.Errorf("%s: a value became markup", path)
		}
		if h.Get("X-Content-Type-Options") != "nosniff" || !strings.Contains(h.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%s: headers %v", path, h)
		}
		if (strings.HasSuffix(path, "index.html") || strings.HasSuffix(path, b)) && !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") {
			t.Errorf("%s is not in a sandbox", path)
		}
		if code >= 500 {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
}

func TestNoPathLeavesTheFolder(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	dir := filepath.Join(top, "runs")
	name := made(t, dir, 1, checker.Valid)
	if err := os.WriteFile(filepath.Join(top, "secret.log"), []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, top, map[string]string{"other/test.json": "secret"})
	for _, link := range [][2]string{{"../../../../secret.log", filepath.Join(dir, name, "nodes", "n1", "out.log")}, {"../../secret.log", filepath.Join(dir, name, "plan.json")}, {"..", filepath.Join(dir, "up")}} {
		if err := os.Symlink(link[0], link[1]); err != nil {
			t.Fatal(err)
		}
	}
	srv := start(t, dir, Options{})
	for _, path := range []string{
		"/runs/../secret.log", "/runs/..%2fsecret.log", "/runs/%2e%2e/secret.log", "/runs/" + name + "/../../secret.log", "/runs/" + name + "/..%2f..%2fsecret.log",
		"/runs/" + name + "/nodes/n1/out.log", "/runs/" + name + "/plan.json", "/runs/up/" + name + "/test.json", "/runs/" + name + "/nodes/..%2f..%2fsecret.log",
		"/runs/" + name + "/world/n1/data", "/runs/up/secret.log", "/runs/" + name + "/nodes/%00/x.log",
		"/runs/up/other/index.html", "/runs/up/other/", "/runs/up/other/download.zip", "/runs/..%2fother/test.json",
		"/compare?run=up/other", "/compare?run=../other", "/compare?run=" + filepath.Join(top, "other"),
	} {
		code, _, body := get(t, srv.URL+path, nil)
		if code == http.StatusOK || strings.Contains(body, "secret\n") || body == "secret" {
			t.Errorf("%s: %d %q", path, code, body)
		}
	}
	code, _, body := get(t, srv.URL+"/runs/"+name+"/nodes/n1/raft.log", nil)
	if code != http.StatusOK || !strings.Contains(body, "2026") {
		t.Errorf("a node's log: %d %q", code, body)
	}
}

func TestForeignersAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	name := made(t, dir, 1, checker.Valid)
	called := 0
	srv := start(t, dir, Options{Commands: commands{func() rundir.Results {
		called++
		return rundir.Results{Verdict: checker.Invalid, Reason: evil, Checks: []rundir.Check{{Checker: "power"}}}
	}}})
	if code, _, _ := get(t, srv.URL+"/", func(r *http.Request) { r.Host = "evil.example" }); code != http.StatusForbidden {
		t.Errorf("a foreign host got %d", code)
	}
	post := func(path, origin string) (int, string) {
		code, _, body := get(t, srv.URL+path, func(r *http.Request) {
			r.Method = http.MethodPost
			r.Header.Set("Origin", origin)
		})
		return code, body
	}
	if code, _ := post("/runs/"+name+"/check", "http://evil.example"); code != http.StatusForbidden || called != 0 {
		t.Errorf("a foreign origin got %d", code)
	}
	if code, body := post("/runs/"+name+"/check", srv.URL); code != http.StatusOK || called != 1 ||
		!strings.Contains(body, "Checked again") || !strings.Contains(body, "<li>coverage: ") {
		t.Errorf("a check got %d %s", code, body)
	}
	if code, _ := post("/runs/"+name+"/report", srv.URL); code != http.StatusForbidden {
		t.Errorf("a change without --write got %d", code)
	}
}

func TestBrokenAndHugeRunsDegrade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	broken, huge := made(t, dir, 1, checker.Valid), made(t, dir, 2, checker.Valid)
	if err := os.WriteFile(filepath.Join(dir, broken, rundir.ResultsFile), []byte(`{"format":`), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(dir, huge, rundir.HistoryFile), 2<<30); err != nil {
		t.Fatal(err)
	}
	srv := start(t, dir, Options{})
	if code, _, body := get(t, srv.URL+"/?verdict=broken", nil); code != http.StatusOK || !strings.Contains(body, "results.json") {
		t.Errorf("list: %d %s", code, body)
	}
	if code, _, body := get(t, srv.URL+"/runs/"+broken+"/", nil); code != http.StatusOK || !strings.Contains(body, "results.json") {
		t.Errorf("broken run: %d %s", code, body)
	}
	code, _, body := get(t, srv.URL+"/runs/"+huge+"/history.jsonl", func(r *http.Request) { r.Header.Set("Range", "bytes=0-9") })
	if code != http.StatusPartialContent || len(body) != 10 {
		t.Errorf("huge history: %d, %d bytes", code, len(body))
	}
}

// TestLongTextsAreShort checks that long texts in runs do not result in huge pages. Each visitor who
// does not read a page keeps it in the server's memory.
func TestLongTextsAreShort(t *testing.T) {
	t.Parallel()
	dir, long := t.TempDir(), strings.Repeat("x", 100_000)
	f, err := rundir.Create(dir, "raft", "register", time.Now(), 1)
	if err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{
		Verdict: checker.Invalid, System: long, Version: long, Bug: long, Workload: long, Nemesis: []string{long}, On: long, Reason: long, Reproduce: long,
		Options: map[string]string{long: long}, Anomalies: []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: long, Key: long, Explain: long}}},
	}
	suite := filepath.Join(dir, "suite-1")
	err = errors.Join(f.WriteResults(r), os.Mkdir(suite, 0o700), os.WriteFile(filepath.Join(suite, rundir.SuiteFile), []byte(`{"name":"`+long+`","state":"`+long+`"}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, dir, Options{})
	for _, path := range []string{"/", "/trends", "/runs/" + f.Name() + "/", "/?q=" + long, "/?verdict=" + long, "/?sort=" + long} {
		if code, _, page := get(t, s.URL+path, nil); code != http.StatusOK || len(page) > 90_000 {
			t.Errorf("%s: status %d, %d bytes", path, code, len(page))
		}
	}
}

// TestSuitesAreShownOverTime checks the list of a suite's executions, including hostile and invalid
// ones.
func TestSuitesAreShownOverTime(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for folder, text := range map[string]string{
		"suite-smoke-1": `{"name":"smoke","state":"expected","seed":1,"cases":[{"state":"expected"},{"state":"expected"}]}`,
		"suite-smoke-2": `{"name":"smoke","state":"unexpected","seed":2,"cases":[{"state":"expected"},{"state":"unexpected"}]}`,
		"suite-evil":    `{"name":"<script>alert(1)</script>","state":"<img src=x>","cases":[]}`,
		"suite-broken":  `{"name":`,
		"suite-newer":   `{"name":"smoke","state":{},"format":99}`,
	} {
		sub := filepath.Join(dir, folder)
		err := errors.Join(os.Mkdir(sub, 0o750), os.WriteFile(filepath.Join(sub, rundir.SuiteFile), []byte(text), 0o600),
			os.WriteFile(filepath.Join(sub, rundir.IndexFile), []byte("<title>the suite</title>"), 0o600))
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("..", filepath.Join(dir, "up")); err != nil {
		t.Fatal(err)
	}
	old := time.Date(2026, 11, 23, 3, 36, 10, 0, time.UTC)
	if err := os.Chtimes(filepath.Join(dir, "suite-smoke-1", rundir.SuiteFile), old, old); err != nil {
		t.Fatal(err)
	}
	srv := start(t, dir, Options{})
	code, _, body := get(t, srv.URL+"/trends", nil)
	first, last := strings.Index(body, "/runs/suite-smoke-1/index.html"), strings.Index(body, "/runs/suite-smoke-2/index.html")
	if code != http.StatusOK || first < 0 || last < first || !strings.Contains(body, "smoke: 1 of 2 cases passed") {
		t.Errorf("%d %s", code, body)
	}
	if strings.Contains(body, "<script>alert") || strings.Contains(body, "<img") {
		t.Error("a name became markup")
	}
	if !strings.Contains(body, "suite-broken: suite.json: unexpected EOF") {
		t.Error("what cannot be read is not named")
	}
	if !strings.Contains(body, "suite-newer: suite.json: the file has format 99") {
		t.Error("a suite of a newer faultline is not refused")
	}
	if code, h, body := get(t, srv.URL+"/runs/suite-smoke-2/index.html", nil); code != http.StatusOK || !strings.Contains(body, "the suite") || !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("the page of a suite: %d %s", code, body)
	}
}

func TestPageNamesTheViolatedLevel(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f, err := rundir.Create(dir, "raft", "append", time.Now(), 1)
	if err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{
		Verdict: checker.Invalid, System: "raft", Totals: map[string]checker.Total{"G2-item": {Count: 2}},
		Checks: []rundir.Check{{Checker: "txn", Verdict: checker.Invalid, Detail: []byte(`{"expected":"serializable"}`)}},
	}
	if err := f.WriteResults(r); err != nil {
		t.Fatal(err)
	}
	srv := start(t, dir, Options{})
	if _, _, body := get(t, srv.URL+"/runs/"+f.Name()+"/", nil); !strings.Contains(body, "The run violates the isolation level serializable, with 2 write skews") {
		t.Error(body)
	}
}

func TestDownload(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	name := made(t, dir, 1, checker.Valid)
	writeFiles(t, filepath.Join(dir, name), map[string]string{
		"shrink.json": "", "script.json": "", "trace.json": "", "nodes.json": "", "workloads/set/history.jsonl": "", "notes.txt": "", "world/n1/data": "",
	})
	srv := start(t, dir, Options{})
	_, _, body := get(t, srv.URL+"/runs/"+name+"/download.zip", nil)
	z, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range z.File {
		names = append(names, strings.TrimPrefix(f.Name, name+"/"))
	}
	const want = "history.jsonl index.html junit.xml nodes/n1/raft.log nodes.json results.json script.json shrink.json summary.md test.json " +
		"trace.json workloads/set/history.jsonl"
	if got := strings.Join(names, " "); got != want {
		t.Errorf("got %s", got)
	}
}

// TestUnfinishedFormsKeepNoSlot checks that neither an unfinished request nor a named pipe in a
// run's folder prevents others from checking runs.
func TestUnfinishedFormsKeepNoSlot(t *testing.T) {
	dir := t.TempDir()
	name := made(t, dir, 1, checker.Valid)
	s := start(t, dir, Options{Commands: commands{func() rundir.Results {
		return rundir.Results{Verdict: checker.Valid}
	}}})
	c, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	path := "/runs/" + url.PathEscape(name) + "/check"
	head := "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\nContent-Type: application/x-www-form-urlencoded\r\n"
	if _, err := io.WriteString(c, head+"Expect: 100-continue\r\nContent-Length: 100\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, make([]byte, len("HTTP/1.1 100"))); err != nil { // the server is reading the body
		t.Fatal(err)
	}
	q, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+path, strings.NewReader("model="))
	if err != nil {
		t.Fatal(err)
	}
	q.Header.Set("Sec-Fetch-Site", "same-origin")
	r, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		t.Errorf("while a form is unfinished another check gets %s", r.Status)
	}

	pipe := filepath.Join(dir, name, rundir.ResultsFile)
	if err := errors.Join(os.Remove(pipe), syscall.Mkfifo(pipe, 0o600)); err != nil {
		t.Fatal(err)
	}
	if code, _, page := get(t, s.URL+"/", nil); code != http.StatusOK || !strings.Contains(page, "not a regular file") {
		t.Errorf("with a pipe for results the list gets %d", code)
	}
	if code, _, _ := get(t, s.URL+"/runs/"+url.PathEscape(name)+"/"+rundir.ResultsFile, nil); code == http.StatusOK {
		t.Error("a pipe is served")
	}
}

// TestWorkIsDoneOneByOne checks that visitors cannot use up the memory by asking for much at once.
func TestWorkIsDoneOneByOne(t *testing.T) {
	dir := t.TempDir()
	name := made(t, dir, 1, checker.Valid)
	running, end := make(chan struct{}), make(chan struct{})
	s := start(t, dir, Options{Write: true, Commands: commands{func() rundir.Results {
		close(running)
		<-end
		return rundir.Results{Verdict: checker.Valid}
	}}})
	post := func(what string) int {
		q, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+"/runs/"+url.PathEscape(name)+"/"+what, nil)
		if err != nil {
			t.Error(err)
			return 0
		}
		q.Header.Set("Sec-Fetch-Site", "same-origin")
		r, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Error(err)
			return 0
		}
		defer r.Body.Close()
		return r.StatusCode
	}
	first := make(chan int)
	go func() { first <- post("check") }()
	<-running
	for _, what := range []string{"check", "report"} {
		if code := post(what); code != http.StatusTooManyRequests {
			t.Errorf("%s during a check: status %d", what, code)
		}
	}
	close(end)
	if code := <-first; code != http.StatusOK {
		t.Errorf("the first check: status %d", code)
	}
	if code := post("report"); code != http.StatusOK {
		t.Errorf("report after it: status %d", code)
	}
}

// TestPagesAreMadeInTurn checks that few pages are made at once, and that visitors wait for their turn, but
// not for long.
func TestPagesAreMadeInTurn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	name := made(t, dir, 1, checker.Valid)
	s, err := New(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
		return w
	}
	for range cap(s.making) { // as other pages do
		s.making <- struct{}{}
	}
	s.turnWait = 10 * time.Millisecond
	for _, path := range []string{"/", "/trends", "/runs/" + name + "/"} {
		if w := get(path); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "try again") {
			t.Errorf("%s: status %d while others are made", path, w.Code)
		}
	}
	s.turnWait = time.Minute
	code := make(chan int)
	go func() { code <- get("/runs/" + name + "/").Code }()
	<-s.making
	if c := <-code; c != http.StatusOK {
		t.Errorf("status %d after the others were made", c)
	}
}
