// Package serve is a web server to browse, search, compare and check runs. The runs can come from
// an untrusted source. So all values are escaped, no path can lead out of the folder of runs, and a
// run's own page is shown in a sandbox.
package serve

import (
	"bytes"
	"context"
	_ "embed" // the pages
	"errors"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

//go:embed assets/pages.html.tmpl
var pages string

//go:embed assets/serve.css
var style string

// Commands do all that needs the history of a run. So the server shows exactly what the command line shows. Each
// gets the paths of runs.
type Commands interface {
	// Check checks a run again, with a model and an algorithm, or "auto".
	Check(ctx context.Context, run, model, engine string) (rundir.Results, error)
	// Report writes a run's reports into its folder.
	Report(ctx context.Context, run string) error
	// Page returns a run's report, and changes no file.
	Page(ctx context.Context, run string) ([]byte, error)
	// Compare returns the page that compares runs.
	Compare(ctx context.Context, runs []string) ([]byte, error)
}

// Options are the options of the server.
type Options struct {
	// Commands must not be nil.
	Commands Commands
	// Write allows users to create a run's reports again. This replaces files in the run's folder.
	Write bool
	// Models contains the names of the models that users can choose for a check.
	Models []string
	// Hosts are additional host names by which the server can be reached. IP addresses and
	// localhost are always allowed. All other names are refused, to prevent DNS rebinding.
	Hosts []string
	Log   *slog.Logger
}

// Server is an http.Handler that shows a folder of runs.
type Server struct {
	o     Options
	dir   string
	root  *os.Root
	runs  *index
	pages *template.Template
	mux   *http.ServeMux
	// busy is a semaphore that allows one check or report at a time, to bound memory use.
	busy chan struct{}
	// writing is a semaphore that allows one comparison or missing report at a time, to bound memory use.
	writing chan struct{}
	// packing is a semaphore that limits concurrent ZIP downloads.
	packing chan struct{}
	// making is a semaphore that limits concurrent page rendering. Requests wait at most turnWait
	// for a slot.
	making   chan struct{}
	sending  atomic.Int64 // total size of the pages that are being sent
	turnWait time.Duration
}

// New returns a server for the runs in dir. The caller closes it.
func New(dir string, o Options) (*Server, error) {
	root, err := rundir.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot open the runs folder %s: %w", dir, err)
	}
	t, err := template.New("pages").Funcs(functions()).Parse(pages)
	if err != nil {
		_ = root.Close()
		return nil, fmt.Errorf("the pages' template: %w", err)
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	s := &Server{
		o: o, dir: dir, root: root, runs: newIndex(root), pages: t, turnWait: 10 * time.Second,
		busy: make(chan struct{}, 1), writing: make(chan struct{}, 1), making: make(chan struct{}, 2), packing: make(chan struct{}, 2),
	}
	s.mux = http.NewServeMux()
	s.mux.HandleFunc("GET /{$}", s.inTurn(s.list))
	s.mux.HandleFunc("GET /trends", s.inTurn(s.trends))
	s.mux.HandleFunc("GET /compare", s.compare)
	s.mux.HandleFunc("GET /style.css", s.css)
	s.mux.HandleFunc("GET /runs/{path...}", s.get)
	s.mux.HandleFunc("POST /runs/{path...}", s.post)
	return s, nil
}

// archiveName is the last part of the address of a run's ZIP archive.
const archiveName = "download.zip"

// get answers /runs/RUN/, /runs/RUN/download.zip and /runs/RUN/FILE. RUN and FILE may both have slashes.
func (s *Server) get(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("path")
	folder, last := path.Split(name)
	folder = strings.TrimSuffix(folder, "/")
	switch {
	case last == "":
		s.inTurn(func(w http.ResponseWriter, r *http.Request) { s.run(w, r, folder) })(w, r)
	case last == archiveName:
		s.download(w, r, folder)
	case s.runs.kindOf(name) != otherKind:
		http.Redirect(w, r, address(name, ""), http.StatusSeeOther)
	default:
		s.file(w, r, name)
	}
}

// post answers /runs/RUN/check and /runs/RUN/report.
func (s *Server) post(w http.ResponseWriter, r *http.Request) {
	run, action := path.Split(r.PathValue("path"))
	run = strings.TrimSuffix(run, "/")
	switch action {
	case "check":
		s.recheck(w, r, run)
	case "report":
		s.report(w, r, run)
	default:
		s.notFound(w, fs.ErrNotExist)
	}
}

// Close closes the folder of runs.
func (s *Server) Close() error { return s.root.Close() }

// ServeHTTP refuses unknown host names and requests from other sites, sets the security headers,
// and handles the request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self' 'unsafe-inline'; img-src data:; form-action 'self'; frame-ancestors 'none'; base-uri 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-cache")
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(downloadLimit)) // all real connections support deadlines
	if !s.hostAllowed(r.Host) {
		s.fail(w, http.StatusForbidden, fmt.Errorf("the host name %q is not allowed; to allow it, start the server with --host", r.Host))
		return
	}
	if !originAllowed(r) {
		s.fail(w, http.StatusForbidden, errOtherSite)
		return
	}
	s.mux.ServeHTTP(w, r)
}

// hostAllowed reports whether the server may be reached by this host name: an IP address,
// localhost, or one of Options.Hosts. With any other name, the request may be a DNS rebinding
// attack.
func (s *Server) hostAllowed(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	// Reject 0.0.0.0 and ::ffff:127.0.0.1. For these addresses browsers omit the Sec-Fetch-Site
	// header, which originAllowed relies on.
	if ip, err := netip.ParseAddr(host); host == "localhost" || err == nil && !ip.IsUnspecified() && !ip.Is4In6() {
		return true
	}
	return slices.ContainsFunc(s.o.Hosts, func(h string) bool { return strings.EqualFold(h, host) })
}

// originAllowed reports whether the request comes from the user or from this server's pages. Links
// from other sites are allowed too. Requests by their scripts, images and frames are not, because
// they could overload the server.
func originAllowed(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return sameOrigin(r)
	}
	// Browsers treat links in a sandboxed report as cross-site, and not all browsers send
	// Sec-Fetch-User. So links to a run's files are allowed without that header.
	_, last := path.Split(r.URL.Path)
	isFile := strings.HasPrefix(r.URL.Path, RunsPath) && last != "" && last != archiveName
	return byUser(r) || isFile && r.Header.Get("Sec-Fetch-Dest") == "document"
}

var errOtherSite = errors.New("another site sent this request; use this server's own pages")

// byUser reports whether a GET request comes from this server's pages, or from an action of the user.
func byUser(r *http.Request) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "", "none", "same-origin":
		return true
	}
	return r.Header.Get("Sec-Fetch-Dest") == "document" && r.Header.Get("Sec-Fetch-User") == "?1"
}

func sameOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin"
	}
	o, err := url.Parse(r.Header.Get("Origin"))
	return err == nil && o.Host != "" && o.Host == r.Host
}

func (s *Server) css(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	_, _ = io.WriteString(w, reports.Style()+style) // fails only if the browser has disconnected
}

// inTurn wraps a handler to limit concurrent rendering, which can use a lot of memory. The response
// is buffered, so a slow browser does not occupy a slot.
func (s *Server) inTurn(handle http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.await(w, r, s.making) {
			return
		}
		p := &complete{ResponseWriter: w, code: http.StatusOK}
		func() {
			defer func() { <-s.making }() // runs even after a panic
			handle(p, r)
		}()
		s.send(w, p.code, p.body.Bytes())
	}
}

// await acquires a semaphore slot, which the caller must release. If none becomes free in time,
// await responds with an error and returns false.
func (s *Server) await(w http.ResponseWriter, r *http.Request, slots chan<- struct{}) bool {
	ctx, cancel := context.WithTimeout(r.Context(), s.turnWait)
	defer cancel()
	select {
	case slots <- struct{}{}:
		return true
	case <-ctx.Done():
		w.Header().Set("Retry-After", "10")
		s.fail(w, http.StatusServiceUnavailable, errors.New("the server is busy; try again in a few seconds"))
		return false
	}
}

// sendLimit is the time limit for sending a page.
const sendLimit = time.Minute

// maxSending is the maximum total size of the pages that browsers have not read yet, in bytes.
const maxSending = 128 << 20

// send writes a page with a deadline, so that a stalled browser cannot keep it in memory forever.
func (s *Server) send(w http.ResponseWriter, code int, page []byte) {
	size := int64(len(page))
	defer s.sending.Add(-size)
	if s.sending.Add(size) > maxSending {
		http.Error(w, "the server is busy; try again in a minute", http.StatusServiceUnavailable)
		return
	}
	c := http.NewResponseController(w)
	_ = c.SetWriteDeadline(time.Now().Add(sendLimit)) // all real connections support deadlines
	w.WriteHeader(code)
	_, _ = w.Write(page) // fails only if the browser has disconnected or reads too slowly
	_ = c.Flush()
}

// complete is an http.ResponseWriter that buffers the whole response.
type complete struct {
	http.ResponseWriter

	code int
	body bytes.Buffer
}

func (p *complete) WriteHeader(code int) { p.code = code }

func (p *complete) Write(b []byte) (int, error) { return p.body.Write(b) }

// show renders a template into a buffer and then sends it. If the template fails, the browser gets
// an error instead of half a page.
func (s *Server) show(w http.ResponseWriter, name string, data any) {
	var b bytes.Buffer
	if err := s.pages.ExecuteTemplate(&b, name, data); err != nil {
		s.fail(w, http.StatusInternalServerError, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(b.Bytes()) // fails only if the browser has disconnected
}

func (s *Server) fail(w http.ResponseWriter, code int, err error) {
	if code >= http.StatusInternalServerError {
		s.o.Log.Warn("a page failed", "error", err)
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(code)
	_ = s.pages.ExecuteTemplate(w, "error", map[string]any{"Title": http.StatusText(code), "Error": checker.Short(err.Error())})
}

// notFound responds to a request for a run or file that could not be opened.
func (s *Server) notFound(w http.ResponseWriter, err error) {
	code := http.StatusInternalServerError
	if errors.Is(err, fs.ErrNotExist) || strings.Contains(err.Error(), "escapes from parent") {
		code, err = http.StatusNotFound, errors.New("this run or file does not exist")
	}
	s.fail(w, code, err)
}
