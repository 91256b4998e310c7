package reports

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/rundir"
)

// partitioned returns a column with one rendered run, whose partitions each cut off one node.
func partitioned(t *testing.T, name string, shape func(*synth, *rundir.Results)) Group {
	t.Helper()
	f := synthFolder(t, 1000, shape)
	r, err := f.Results()
	if err != nil {
		t.Fatal(err)
	}
	for i, fault := range r.Faults {
		others := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == fault.Targets[0] })
		r.Faults[i].Evidence = map[string]any{"sides": fault.Targets[0] + "|" + strings.Join(others, "+")}
	}
	stale := float64(len(r.Anomalies))
	figures := map[string]float64{"stale_ms_max": 13 * stale, "stale_reads": stale}
	r.Checks = append(r.Checks, rundir.Check{Figures: figures})
	if err := errors.Join(f.WriteResults(r), Render(f)); err != nil {
		t.Fatal(err)
	}
	return Group{Name: name, Runs: []rundir.Results{r}, Folders: []string{f.Path}, Pages: []string{filepath.Join(f.Path, rundir.IndexFile)}}
}

// TestComparisonInABrowser checks that the page of a comparison begins with the answer, fits every
// screen, asks for nothing, and links to places that exist.
func TestComparisonInABrowser(t *testing.T) {
	ctx := browser(t)
	groups := []Group{
		partitioned(t, "correct", nil),
		partitioned(t, `<script>alert(1)</script><img src=x>`, staleRead),
		partitioned(t, "redis-with-a-very-long-name-without-any-spaces mode=replicated reads=replica", lostWrite),
	}
	var b bytes.Buffer
	if err := WriteCompareHTML(&b, Compare(groups), Baseline{}); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "compare.html")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	w := &watch{}
	w.listen(t, ctx, "file://"+path)
	w.enable(t, ctx)
	if err := chromedp.Do(ctx, chromedp.Navigate("file://"+path)); err != nil {
		t.Fatal(err)
	}
	for _, l := range looks() {
		l.apply(t, ctx)
		report(t, ctx, l.name, `
			const box = e => e.getBoundingClientRect(), all = q => [...document.querySelectorAll(q)];
			if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');
			if (box(all('.answer li').at(-1)).bottom > innerHeight) out.push('the answer is not on the first screen');
			const row = all('.summary tr').at(innerWidth > 760 ? -1 : 1);
			if (box(row).bottom > innerHeight) out.push('the table is not on the first screen');
			if (all('script, img').length) out.push('a name became markup');
			for (const [q, n] of [['.lattice .model', 9], ['.lattice .edge', 9], ['.field .no', 3], ['.bars svg', 6]])
				if (all(q).filter(e => box(e).height > 0).length !== n) out.push('not ' + n + ' of ' + q);
			if (!all('.bars .stale').some(e => box(e).height > 0) || !all('.bars .cross').length) out.push('no stale read or no lost write is marked');
			if (all('.majority').some(e => box(e).top !== box(e.nextElementSibling).top)) out.push('the sides are not side by side');
			for (const q of ['.model', '.labels .chip']) all(q).forEach((a, i) => all(q).slice(0, i).forEach(b => {
				const [r, s] = [box(a), box(b)];
				if (r.left < s.right && s.left < r.right && r.top < s.bottom && s.top < r.bottom) out.push(a.innerText + ' overlaps ' + b.innerText);
			}));
			if (all('.cmp td a, .chip').some(a => !a.href)) out.push('a cell has no link');`)
	}
	links := eval[[]string](t, ctx, `[...new Set([...document.querySelectorAll('a[href]')].map(a => a.getAttribute('href')))]`)
	for _, link := range links {
		file, id, _ := strings.Cut(link, "#")
		if page, err := os.ReadFile(file); err != nil || id != "" && !bytes.Contains(page, []byte(` id="`+id+`"`)) {
			t.Errorf("the link %s leads nowhere: %v", link, err)
		}
	}
	if !slices.Contains(links, groups[1].Pages[0]+"#anomaly-1") {
		t.Errorf("no link to the stale read among %q", links)
	}
	w.check(t)
}

func TestOnlyTheSameWorkloadIsCompared(t *testing.T) {
	t.Parallel()
	lock := run("3.6", checker.Invalid, 500, "double-hold")
	lock.Workload, lock.Ladder = "lock", nil
	c := Compare([]Group{
		{Name: "register: 3.5", Runs: []rundir.Results{run("3.5", checker.Valid, 950)}},
		{Name: "lock: etcd", Runs: []rundir.Results{lock}},
		{Name: "register: 3.6", Runs: []rundir.Results{run("3.6", checker.Invalid, 950, "stale-read")}},
	})
	if len(c.Columns) != 3 || len(c.Sections[0].Rows[0].Cells) != 3 || c.Columns[1].Subject != "lock" {
		t.Errorf("the JSON lacks a column: %+v", c.Columns)
	}
	var text strings.Builder
	if err := WriteCompareText(&text, c, Baseline{}); err != nil {
		t.Fatal(err)
	}
	registers, locks, _ := strings.Cut(text.String()[len(c.SummaryText()):], "Workload lock")
	if !strings.Contains(registers, "\n3.6: invalid instead of valid") || strings.Contains(registers, "double-hold") ||
		!strings.Contains(locks, "double-hold") || strings.Contains(locks, "linearizable") {
		t.Errorf("the workloads are mixed:\n%s", &text)
	}
}
