package hunt

import (
	"cmp"
	"path"
	"slices"

	"github.com/faultline-dev/faultline/cluster"
)

// A point is a crash point: one kind of file operation.
type point struct {
	Point

	tries   map[string]int // by kind of crash: the runs that have aimed at it, whether they hit or not
	missed  int            // strikes whose trigger has not fired
	runs    []sighting
	passing condition
}

// A sighting says how often a run has passed a point, and how often soon after a restart.
type sighting struct{ run, count, recovering int }

// seenIn reports whether a run has passed the point.
func (p *point) seenIn(run int) bool {
	return slices.ContainsFunc(p.runs, func(s sighting) bool { return s.run == run })
}

// recovery reports whether nodes pass the point mostly after a restart.
func (p *point) recovery() bool {
	surplus := 0
	for _, s := range p.runs {
		surplus += 2*s.recovering - s.count
	}
	return surplus > 0
}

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

func (k *knowledge) learnPoints(t trial) {
	if t.Calls != nil {
		k.counting.add(t.Features)
	}
	first := len(k.points) == 0
	for _, c := range t.Calls {
		i := slices.IndexFunc(k.points, func(p *point) bool { return p.Op == c.Op && p.Path == c.Path })
		if i < 0 {
			i, k.points = len(k.points), append(k.points, &point{Point: Point{Op: c.Op, Path: c.Path}, tries: map[string]int{}})
			if !first {
				k.novelty[t.Test.Workload]++
			}
		}
		p := k.points[i]
		p.Calls += c.Count
		p.runs = append(p.runs, sighting{len(k.runs) - 1, c.Count, c.Recovering})
		p.passing.hit(t)
	}
	for _, s := range t.Strikes {
		for _, p := range k.points {
			if p.Op == s.Op && p.Path == s.Path && s.File == "" {
				p.missed++
			}
			if hit, _ := path.Match(p.Path, s.File); hit && s.File != "" && p.Op == s.Op && (s.Path == "" || s.Path == p.Path) {
				p.Struck++
			}
		}
	}
}

// due returns at most n of the points that fit. They take turns for each kind of crash, the rarest first.
func (k *knowledge) due(n int, crash string, fits func(*point) bool) []*point {
	const waits = 3 // the turns that a point sits out for each finding that it has caused
	turn := map[*point]int{}
	points := slices.DeleteFunc(slices.Clone(k.points), func(p *point) bool { return k.unique(p.Path) || !fits(p) })
	for _, p := range points {
		if turn[p] = p.tries[crash]; p.Struck == 0 { // it keeps its turn after the first miss
			turn[p] -= min(1, p.missed, turn[p])
		}
		for _, cause := range k.causes {
			if cause.hits > 1 && slices.Contains(cause.shared, strikeFeature(p.Op, p.Path)) {
				turn[p] += waits * cause.hits
			}
		}
	}
	slices.SortStableFunc(points, func(a, b *point) int { return cmp.Or(cmp.Compare(turn[a], turn[b]), cmp.Compare(a.Calls, b.Calls)) })
	return points[:min(n, len(points))]
}

// rare reports whether most runs that count their file operations do not pass a point.
func (k *knowledge) rare(p *point) bool {
	return 2*len(p.runs) < k.counting.runs && !k.empty(p.Path) && !k.unique(p.Path)
}

// likely reports whether a run with these features will probably pass a point.
func (k *knowledge) likely(p *point, features []string) bool {
	return p.passing.met(features, k.counting) > 0.2
}

// unique reports whether a file was created only once. Its name may be random, so that no strike would hit it.
func (k *knowledge) unique(file string) bool {
	return slices.ContainsFunc(k.points, func(p *point) bool {
		return p.Path == file && p.Op == cluster.CallCreate && p.Calls == 1
	}) && !slices.ContainsFunc(k.points, func(p *point) bool { return p.Path == file && len(p.runs) > 1 })
}

// empty reports whether nodes only create and delete a file, as they do to test that a folder is writable.
func (k *knowledge) empty(file string) bool {
	var ops []string
	for _, p := range k.points {
		if p.Path == file {
			ops = append(ops, p.Op)
		}
	}
	slices.Sort(ops)
	return slices.Equal(ops, []string{cluster.CallCreate, cluster.CallDelete})
}
