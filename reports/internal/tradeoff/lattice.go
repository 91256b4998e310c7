package tradeoff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// place is an area of the lattice's grid, which has four columns. Rows and columns begin at 1, and
// the ends are included.
type place struct{ row, lastRow, column, lastColumn int }

// Area returns the place as a value of the CSS property grid-area.
func (p place) Area() string {
	return fmt.Sprintf("%d/%d/%d/%d", p.row, p.column, p.lastRow+1, p.lastColumn+1)
}

// box is a model, with the configurations for which it is a strongest one.
type box struct {
	place
	Name, What string
	Chips      []chip
}

// edge joins a model to a weaker one that it implies.
type edge struct {
	place
	From, To string
}

// chip names a configuration.
type chip struct {
	No, Color         int
	Name, Link, Title string
	Open              bool // whether other models were not tested
	Lost              bool // whether it lost writes, which most models allow
	Again             bool // whether an earlier box has named it
	Unpromised        bool // whether no promise of the system is known to cover the model
	Broken            bool // whether the configuration broke its promise
	Remark            string
}

func (c *profile) chip(link string) chip {
	return chip{No: c.No, Color: c.Color, Name: c.Name, Link: link}
}

type lattice struct {
	Boxes []box
	Edges []edge
	Rest  []box // configurations at no model
	// Promises is set if some configuration declares its promise. Only then are chips Unpromised.
	Promises bool
	// Broken is set if some configuration broke its promise.
	Broken bool
}

// modelBoxes returns the consistency models at their places. Edges are in the even rows.
func modelBoxes() []box {
	at := func(row, column, last int) place { return place{row, row, column, last} }
	return []box{
		{place: at(1, 1, 4), Name: consistency.Linearizable, What: "every read sees the latest write"},
		{place: at(3, 1, 3), Name: consistency.Sequential, What: "one order for all, perhaps late"},
		{place: place{3, 11, 4, 4}, Name: consistency.Eventual, What: "clients read the same in the end"},
		{place: at(5, 1, 3), Name: consistency.Causal, What: "no effect before its cause"},
		{place: at(7, 1, 2), Name: consistency.PRAM, What: "each writer's order is kept"},
		{place: at(7, 3, 3), Name: consistency.WritesFollowReads},
		{place: at(9, 1, 1), Name: consistency.ReadYourWrites},
		{place: at(9, 2, 2), Name: consistency.MonotonicWrites},
		{place: at(11, 2, 3), Name: consistency.MonotonicReads, What: "reads never go back in time"},
	}
}

// edges joins each model to those that it implies directly, in the columns that both boxes cover.
func edges(boxes []box) (all []edge) {
	for _, a := range boxes {
		for _, b := range boxes {
			between := func(c box) bool { return verdict.Implies(a.Name, c.Name) && verdict.Implies(c.Name, b.Name) }
			if verdict.Implies(a.Name, b.Name) && !slices.ContainsFunc(boxes, between) {
				all = append(all, edge{place{a.row + 1, b.row - 1, max(a.column, b.column), min(a.lastColumn, b.lastColumn)}, a.Name, b.Name})
			}
		}
	}
	return all
}

// levelBoxes returns the isolation levels that are a strongest one of some configuration, one below
// the other. Only neighbors are joined.
func (p *Picture) levelBoxes() (boxes []box, joined []edge) {
	for _, name := range verdict.Models() {
		if len(p.where(func(c *profile) bool { return slices.Contains(p.standing(c).Strongest, name) })) == 0 {
			continue
		}
		row := 2*len(boxes) + 1
		if n := len(boxes); n > 0 && verdict.Implies(boxes[n-1].Name, name) {
			joined = append(joined, edge{place{row - 1, row - 1, 1, 4}, boxes[n-1].Name, name})
		}
		boxes = append(boxes, box{place: place{row, row, 1, 4}, Name: name})
	}
	return boxes, joined
}

// lattice returns nil if no model was checked.
func (p *Picture) lattice() *lattice {
	checked := p.where(p.hasModels)
	if len(checked) == 0 {
		return nil
	}
	l := &lattice{Boxes: modelBoxes()}
	l.Edges = edges(l.Boxes)
	_, hasRegisters := p.standing(checked[0]).Claims[consistency.Linearizable]
	if !hasRegisters && p.isolation() {
		l.Boxes, l.Edges = p.levelBoxes()
	}
	for _, c := range p.configs {
		l.Promises = l.Promises || verdict.DeclaresPromise(c.results)
		l.Broken = l.Broken || c.kept.Verdict == checker.Invalid
	}
	none := box{Name: "none of these", What: "every checked model was violated"}
	open := box{Name: notTested, What: "the runs do not show that any model holds"}
	for _, c := range p.configs {
		s := p.standing(c)
		x := c.chip(p.witness(c).Section("ladder"))
		x.Title = strings.TrimSpace(x.Name + ". " + verdictWords(s))
		x.Lost, x.Broken = c.lost > 0, c.kept.Verdict == checker.Invalid
		switch {
		case len(s.Strongest) > 0:
			x.Open = len(s.Untested) > 0
			p.place(l, c, x)
		case len(s.Claims) > 0 && len(s.Untested) == 0:
			none.Chips = append(none.Chips, x)
		default:
			open.Chips = append(open.Chips, x)
		}
	}
	l.Rest = slices.DeleteFunc([]box{none, open}, func(b box) bool { return b.Chips == nil })
	return l
}

// place puts a chip into the box of each place of a configuration.
func (p *Picture) place(l *lattice, c *profile, x chip) {
	places, named := p.places(c), false
	for i := range l.Boxes {
		b := &l.Boxes[i]
		if !slices.Contains(places, b.Name) {
			continue
		}
		here, promised := x, verdict.Promises(c.results, b.Name, checker.PerConnection)
		here.Again = named && !promised
		here.Unpromised = l.Promises && !promised && !x.Broken
		switch {
		case l.Promises && !verdict.DeclaresPromise(c.results):
			here.Remark = "promise not known"
		case promised && !x.Broken && !verdict.Promises(c.results, b.Name, p.scope()):
			here.Remark = "promised for each session"
		}
		b.Chips, named = append(b.Chips, here), true
	}
}

// isolation reports whether isolation levels were checked.
func (p *Picture) isolation() bool {
	return slices.ContainsFunc(p.configs, func(c *profile) bool {
		checked := func(level string) bool { return p.standing(c).Claims[level].Checked() }
		return slices.ContainsFunc(txn.Levels(), checked)
	})
}

// verdictWords lists the violated models, and those that were not tested.
func verdictWords(s verdict.Standing) string {
	var parts []string
	violated := s.With(checker.Invalid)
	if len(violated) > 0 {
		parts = append(parts, "Violated: "+phrase.List(violated)+".")
	}
	if len(s.Untested) > 0 {
		parts = append(parts, "Not tested: "+phrase.List(s.Untested)+".")
	}
	return strings.Join(parts, " ")
}
