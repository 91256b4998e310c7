package reports

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	drawn "github.com/faultline-dev/faultline/checker/porcupine/drawing"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/drawings"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// pageDrawings is the most drawings on a page. The workloads with violations share them equally.
	pageDrawings = 16
	// drawingBytes limits the packed drawings to half of the 2 MB that the page of a small run may have.
	drawingBytes = 1_000_000
)

// pagePorcupine is Porcupine's part of a page.
type pagePorcupine struct {
	Drawings []drawingLink
	// Packed is Porcupine's own page with all drawings, which viewer.js shows in a frame. See pack.
	Packed string
	// Missing says why there are no drawings, although there should be some.
	Missing string
}

type drawingLink struct{ ID, Label string }

// A pageDrawing shows one of the violations in the results of its workload. For a linearizable key, violation is -1.
type pageDrawing struct {
	workload  *pageWorkload
	violation int
	drawing   drawn.Drawing
}

// porcupine adds Porcupine's result and drawings to a page that has its anomalies.
func (p *page) porcupine() {
	o := p.R.Porcupine
	if porcupineWords(p.R) == "" {
		return
	}
	section := &pagePorcupine{}
	p.Porcupine = section
	all, packed, err := packDrawings(append(p.drawViolations(), p.drawLegalKeys()...))
	if err != nil {
		section.Missing = upper(err.Error()) + "."
		return
	}
	section.Packed = packed
	if len(all) == 0 && o.Illegal+len(o.Violations) > 0 {
		section.Missing = "There is no drawing, because the history is missing, or the operations that prove the violation are too many."
	}
	for i, c := range all {
		number := strconv.Itoa(i + 1)
		link := drawingLink{ID: "porcupine-" + number, Label: number + ". " + c.drawing.Label + labelled(" in ", c.workload.Name)}
		section.Drawings = append(section.Drawings, link)
		if c.violation >= 0 {
			c.workload.linkDrawing(c.violation, link.ID)
		}
	}
}

// drawViolations lets Porcupine draw the first violations of each workload.
func (p *page) drawViolations() (all []pageDrawing) {
	violated := p.having(func(w *pageWorkload) bool {
		return w.R.Porcupine != nil && len(w.R.Porcupine.Violations) > 0 && w.src.drawable() != nil
	})
	for _, w := range violated {
		chosen := w.violationsInOrder()
		chosen = chosen[:min(len(chosen), max(1, p.mostDrawings()/len(violated)))]
		for i, d := range w.src.drawable().Draw(context.Background(), chosen) {
			all = append(all, pageDrawing{w, chosen[i], d})
		}
	}
	return all
}

// drawLegalKeys lets Porcupine draw one linearizable key of each workload that has no anomaly.
func (p *page) drawLegalKeys() (all []pageDrawing) {
	legal := p.having(func(w *pageWorkload) bool {
		return w.R.Porcupine != nil && w.R.Porcupine.Legal > 0 && w.R.Verdict != checker.Invalid && w.src.drawable() != nil
	})
	for _, w := range legal {
		if d, found := w.src.drawable().DrawLegal(context.Background()); found {
			all = append(all, pageDrawing{w, -1, d})
		}
	}
	return all
}

// drawable returns what Porcupine needs to draw a workload, or nil if that is missing.
func (s *Source) drawable() *drawings.Drawable {
	if s.Drawable != nil || s.History == nil || s.Test == nil {
		return s.Drawable
	}
	subject := rundir.SubjectOf(*s.Test, s.Results, s.History)
	violations := slices.Clone(s.Results.Porcupine.Violations)
	for i, v := range violations { // the drawings use the name only in their titles
		violations[i].Anomaly = s.Results.DamageName(rundir.Anomaly{Anomaly: checker.Anomaly{Name: v.Anomaly}})
	}
	return &drawings.Drawable{Subject: subject, Violations: violations}
}

// violationsInOrder returns the positions of Porcupine's violations, beginning with the anomalies that the page
// describes in full. So the first one is that of the story.
func (p *pageWorkload) violationsInOrder() (order []int) {
	add := func(position int) {
		if position >= 0 && !slices.Contains(order, position) {
			order = append(order, position)
		}
	}
	for _, a := range p.Anomalies {
		add(p.R.Porcupine.ViolationOf(a.anomaly))
	}
	for position := range min(len(p.R.Porcupine.Violations), pageDrawings) {
		add(position)
	}
	return order
}

// linkDrawing lets the anomalies that a violation confirms link to its drawing.
func (p *pageWorkload) linkDrawing(violation int, id string) {
	for _, card := range p.Incidents {
		for _, a := range slices.Concat(card.Witnesses, card.More) {
			if p.R.Porcupine.ViolationOf(a.anomaly) == violation {
				a.Porcupine = id
			}
		}
	}
}

// packDrawings returns the first drawings that fit into drawingBytes, and their packed page.
func packDrawings(all []pageDrawing) (kept []pageDrawing, packed string, _ error) {
	for kept = all; len(kept) > 0; kept = kept[:len(kept)/2] {
		var fitting []drawn.Drawing
		for _, c := range kept {
			fitting = append(fitting, c.drawing)
		}
		var text strings.Builder
		err := pack(&text, func(w io.Writer) error { return drawn.Write(w, fitting...) })
		if err != nil || text.Len() <= drawingBytes {
			return kept, text.String(), err
		}
	}
	return nil, "", nil
}

// porcupineCheck returns Porcupine's row in the table of checks, if it has checked the history by itself.
func porcupineCheck(r rundir.Results) []rundir.Check {
	o := r.Porcupine
	if o == nil || o.Duration == 0 {
		return nil
	}
	remarks := phrase.Thousands(o.Legal) + " of " + phrase.Plural(o.Keys, "key") + " linearizable"
	if open := o.Keys - o.Legal - o.Illegal; open > 0 {
		remarks += ", " + phrase.Thousands(open) + " not decided"
	}
	if o.Weaker && o.Illegal > 0 {
		remarks += "; the verdict is about a weaker promise"
	}
	return []rundir.Check{{Checker: "porcupine", Verdict: o.Verdict(), Ops: r.Ops.Total, Duration: o.Duration, Reason: remarks}}
}

// porcupineWords returns Porcupine's result, or "" if the run has none.
func porcupineWords(r rundir.Results) string {
	if r.Porcupine == nil || r.Error != "" {
		return ""
	}
	return r.Porcupine.String()
}
