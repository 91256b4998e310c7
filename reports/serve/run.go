package serve

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file has the page with the files of a run, and the forms on it. What happened in the run is in its report.

// run shows the page with a run's files. A hunt or a suite has no such page, so it shows their own.
func (s *Server) run(w http.ResponseWriter, r *http.Request, name string) {
	switch s.runs.kindOf(name) {
	case runKind:
		s.showRun(w, name, nil, nil)
	case huntKind, suiteKind:
		http.Redirect(w, r, address(name, rundir.IndexFile), http.StatusSeeOther)
	case otherKind:
		s.notFound(w, fs.ErrNotExist)
	}
}

// showRun shows the page with a run's files. checked is the result of checking the run again with the
// choices in the form, or nil.
func (s *Server) showRun(w http.ResponseWriter, name string, checked *rundir.Results, form url.Values) {
	e := s.runs.get(name)
	files, err := s.files(name)
	page := map[string]any{
		"Title": name, "E": e, "Files": files[:min(len(files), maxFiles)], "Error": err,
		"Write": s.o.Write, "Models": s.o.Models, "Checked": checked,
		"Engines": []string{linear.Auto, linear.Fast, linear.Search, linear.Porcupine}, "Form": form,
	}
	page["Sentence"], page["Details"], _ = strings.Cut(e.sentence, "\n")
	if checked != nil {
		page["CheckedSentence"] = reports.Sentence(*checked)
	}
	s.show(w, "run", page)
}

// maxFiles is the number of a run's files that its page lists.
const maxFiles = 500

// commandLimit is the time limit of each of the Commands.
const commandLimit = 10 * time.Minute

func (s *Server) recheck(w http.ResponseWriter, r *http.Request, name string) {
	run, err := s.folder(name)
	if err != nil {
		s.notFound(w, err)
		return
	}
	if err := readForm(w, r); err != nil { // before taking the semaphore, so that a slow browser does not delay others
		s.fail(w, http.StatusBadRequest, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), commandLimit)
	defer cancel()
	p := &complete{ResponseWriter: w, code: http.StatusOK}
	err = s.exclusively(func() error {
		checked, err := s.o.Commands.Check(ctx, run, r.FormValue("model"), r.FormValue("engine"))
		if err == nil {
			s.showRun(p, name, &checked, r.Form)
		}
		return err
	})
	switch {
	case errors.Is(err, errBusy):
		s.fail(p, http.StatusTooManyRequests, err)
	case err != nil:
		s.fail(p, http.StatusUnprocessableEntity, err)
	}
	s.send(w, p.code, p.body.Bytes())
}

func (s *Server) report(w http.ResponseWriter, r *http.Request, name string) {
	run, err := s.folder(name)
	if err != nil {
		s.notFound(w, err)
		return
	}
	if !s.o.Write {
		s.fail(w, http.StatusForbidden, errors.New("this server is read-only; start it with --write to change runs"))
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), commandLimit)
	defer cancel()
	err = s.exclusively(func() error { return s.o.Commands.Report(ctx, run) })
	switch {
	case errors.Is(err, errBusy):
		s.fail(w, http.StatusTooManyRequests, err)
	case err != nil:
		s.fail(w, http.StatusInternalServerError, err)
	default:
		http.Redirect(w, r, address(name, ""), http.StatusSeeOther)
	}
}

// folder returns the path of a run, for the Commands. It refuses links that lead out of the served folder.
func (s *Server) folder(name string) (string, error) {
	if s.runs.kindOf(name) != runKind {
		return "", fs.ErrNotExist
	}
	return filepath.Join(s.dir, name), nil
}

var errBusy = errors.New("another check or report is running; try again when it is done")

// exclusively calls f. If an earlier call is still running, it returns errBusy instead.
func (s *Server) exclusively(f func() error) error {
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
		return f()
	default:
		return errBusy
	}
}

// formLimit is the time limit for receiving a form.
const formLimit = 30 * time.Second

// readForm reads the form of a request, with limits on size and time.
func readForm(w http.ResponseWriter, r *http.Request) error {
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(formLimit)) // all real connections support deadlines
	r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
	err := r.ParseForm()
	_ = c.SetReadDeadline(time.Time{})
	return err
}
