package hunt

import (
	"maps"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/reports/render"
)

// coverage counts the runs in which each workload has had a verdict under each main fault. Workloads with the same
// counts share a row. It is empty unless the hunt has several workloads, and faults that it must test.
func (s Summary) coverage() render.Section {
	if len(s.Coverage) < 2 || len(s.Coverage[0].Faults) == 0 || len(s.Runs) == 0 {
		return render.Section{}
	}
	faults := slices.Sorted(maps.Keys(s.Coverage[0].Faults))
	t := render.Table{Head: append([]string{"workload"}, faults...)}
	for _, c := range s.Coverage {
		row := render.Cells(c.Workload)
		for _, fault := range faults {
			runs := c.Faults[fault]
			row = append(row, render.Cell{Text: strconv.Itoa(runs), Badge: runs == 0, Tone: map[int]render.Tone{0: render.Unsure}[runs]})
		}
		sameCounts := func(other []render.Cell) bool {
			return slices.EqualFunc(other[1:], row[1:], func(a, b render.Cell) bool { return a.Text == b.Text })
		}
		if i := slices.IndexFunc(t.Rows, sameCounts); i >= 0 {
			t.Rows[i][0].Text += ", " + c.Workload
		} else {
			t.Rows = append(t.Rows, row)
		}
	}
	return render.Section{Title: "runs with a verdict under each fault", Body: render.Document{t}}
}
