package reports

import (
	_ "embed" // the section's template and script
	"errors"
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file lets the page of a suite hold the reports of its runs, so that the page can be sent without their folders.

//go:embed assets/enclosed.html.tmpl
var enclosedTemplate string

//go:embed assets/enclosed.js
var enclosedScript string

const (
	// enclosedBytes limits the packed reports of one page, which must fit into a mail.
	enclosedBytes = 4_000_000
	// enclosedOps limits the operations that are read for them, so that a suite of long runs ends within seconds.
	enclosedOps = 5_000_000
	// excerptDrawings limits Porcupine's drawings in one of these reports. The first one is that of the story.
	excerptDrawings = 3
)

// An Enclosure is the report of a run for another page to hold. It is an excerpt of the run's own page, without the
// timeline and the charts of all operations.
type Enclosure struct {
	Title string
	// Folder is the run's. If the run has several workloads, Workload can select one of them.
	Folder, Workload string
	// Page is the address of the run's own page, relative to the one that holds the report.
	Page string
}

// Enclosed is an Enclosure in a page.
type Enclosed struct {
	Enclosure

	// ID is the anchor that opens the report. A slash and an anchor in the report may follow it.
	ID string
	// Either Packed has the report, or Missing says why not.
	Packed, Missing string
	// HasDrawing is set if Packed has one of Porcupine's drawings.
	HasDrawing bool
}

// Enclose packs as many reports as fit into one page, in the given order.
func Enclose(all []Enclosure) []Enclosed {
	return (&excerpter{bytes: enclosedBytes, ops: enclosedOps}).enclose(all)
}

// EnclosedSection returns the section that holds the reports, and says where the missing ones are. Its page must have
// Style and allow inline scripts. dir is the folder in which that page is to be stored, or "".
func EnclosedSection(list []Enclosed, dir string) (template.HTML, error) {
	if len(list) == 0 {
		return "", nil
	}
	held := 0
	for _, e := range list {
		if e.Packed != "" {
			held++
		}
	}
	var shared, section strings.Builder
	err := pack(&shared, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "<style>%s%s</style><script>%s</script>", indexStyle, storyStyle, indexScript)
		return err
	})
	if err != nil {
		return "", err
	}
	home := ""
	if whole, err := filepath.Abs(dir); dir != "" && err == nil { // a relative path may lack the folder's name
		home = filepath.Base(whole)
	}
	err = template.Must(template.New("enclosed").Parse(enclosedTemplate)).Execute(&section, map[string]any{
		"Reports": list, "Held": held, "Left": len(list) - held, "Shared": shared.String(), "Home": home,
		"Script": template.JS(enclosedScript), //nolint:gosec // our own file
	})
	return template.HTML(section.String()), err //nolint:gosec // from a template
}

// An excerpter packs reports until its bytes or its operations are used up.
type excerpter struct {
	bytes, ops int
	// last is the run that was read last, since the reports of its workloads often follow each other.
	last     Source
	lastPath string
}

var errNoRoom = errors.New("the page has reached its limit")

func (x *excerpter) enclose(all []Enclosure) (list []Enclosed) {
	for i, enclosure := range all {
		e := Enclosed{Enclosure: enclosure, ID: "report-" + strconv.Itoa(i+1)}
		if err := guard(func() error { return x.pack(&e) }); err != nil {
			e.Missing = err.Error()
		}
		list = append(list, e)
	}
	return list
}

func (x *excerpter) pack(e *Enclosed) error {
	if x.bytes <= 0 {
		return errNoRoom
	}
	s, err := x.read(e.Folder)
	if err != nil {
		return err
	}
	if e.Workload != "" {
		s = s.workload(e.Workload)
	}
	s.excerpt = true
	p, t := newPage(s), pageTemplate()
	p.Style, p.Script = "", "" // all reports share one copy
	var packed strings.Builder
	err = pack(&packed, func(w io.Writer) error {
		return errors.Join(t.ExecuteTemplate(w, "head", p), t.ExecuteTemplate(w, "tail", p))
	})
	if err != nil {
		return err
	}
	x.bytes -= packed.Len()
	e.Packed, e.HasDrawing = packed.String(), p.Porcupine != nil && p.Porcupine.Packed != ""
	return nil
}

func (x *excerpter) read(path string) (Source, error) {
	if path == x.lastPath {
		return x.last, nil
	}
	if x.ops <= 0 {
		return Source{}, errNoRoom
	}
	var s Source
	if folder, err := rundir.Open(path); err == nil {
		s, _ = Read(folder) // a damaged history only shortens the report
	}
	if s.Results.Format == 0 {
		return Source{}, errors.New("the run's results could not be read")
	}
	x.last, x.lastPath = s, path
	x.ops -= s.Results.Ops.Total
	return s, nil
}

func (x report) mostDrawings() int {
	if x.whole.excerpt {
		return excerptDrawings
	}
	return pageDrawings
}
