package random

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
)

// A point is a crash point: one kind of file operation.
type point struct {
	Point

	relays int // the relays that have aimed at it, whether they hit or not
	runs   []sighting
}

// A sighting says how often a run has passed a point, and how often soon after a restart.
type sighting struct{ count, recovering int }

// restarted reports whether some node has passed the point soon after a restart.
func (p *point) restarted() bool {
	return slices.ContainsFunc(p.runs, func(s sighting) bool { return s.recovering > 0 })
}

// frequent reports whether nodes pass the point all the time, in nearly all runs that pass it.
func (p *point) frequent() bool {
	const often = 100
	busy := 0
	for _, s := range p.runs {
		if s.count >= often {
			busy++
		}
	}
	return 3*busy > 2*len(p.runs)
}

func (k *Knowledge) learnPoints(t Trial) {
	if t.Calls != nil {
		k.counted++
	}
	for _, c := range t.Calls {
		p := k.point(c.Op, c.Path)
		if p == nil {
			p = &point{Point: Point{Op: c.Op, Path: c.Path}}
			k.points = append(k.points, p)
		}
		p.Calls += c.Count
		p.runs = append(p.runs, sighting{c.Count, c.Recovering})
	}
	for _, s := range t.Strikes {
		for _, p := range k.points {
			if hit, _ := path.Match(p.Path, s.File); hit && s.File != "" && p.Op == s.Op && (s.Path == "" || s.Path == p.Path) {
				p.Struck++
			}
		}
	}
}

// point returns nil if no run has passed the point.
func (k *Knowledge) point(op, file string) *point {
	if i := slices.IndexFunc(k.points, func(p *point) bool { return p.Op == op && p.Path == file }); i >= 0 {
		return k.points[i]
	}
	return nil
}

// usualPoints returns the points that fit and that a run will probably pass, the least struck first.
func (k *Knowledge) usualPoints(fits func(*point) bool) []*point {
	points := slices.DeleteFunc(slices.Clone(k.points), func(p *point) bool {
		return usualOneIn*len(p.runs) < k.counted || !fits(p)
	})
	slices.SortStableFunc(points, func(a, b *point) int {
		return cmp.Or(cmp.Compare(a.Struck, b.Struck), cmp.Compare(a.Calls, b.Calls))
	})
	return points
}

// unique reports whether a file was created only once. Its name may be random, so that no strike would hit it.
func (k *Knowledge) unique(file string) bool {
	created := k.point(cluster.CallCreate, file)
	return created != nil && created.Calls == 1 && !slices.ContainsFunc(k.points, func(p *point) bool { return p.Path == file && len(p.runs) > 1 })
}

// empty reports whether nodes only create and delete a file, as they do to test that a folder is writable.
func (k *Knowledge) empty(file string) bool {
	var ops []string
	for _, p := range k.points {
		if p.Path == file {
			ops = append(ops, p.Op)
		}
	}
	slices.Sort(ops)
	return slices.Equal(ops, []string{cluster.CallCreate, cluster.CallDelete})
}

// stray reports whether a point is one file of another point, with a random suffix that did not look random.
func (k *Knowledge) stray(p *point) bool {
	general := p.Path[:1+strings.LastIndexAny(p.Path, "./-_")] + "*"
	return general != p.Path && k.unique(p.Path) && k.point(p.Op, general) != nil
}
