//go:build !short

package tests_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// load opens a page and returns the time until its timeline was ready, in milliseconds since the
// start of the navigation.
func load(tb testing.TB, ctx context.Context, url string) float64 {
	tb.Helper()
	if err := chromedp.Do(ctx, chromedp.Navigate(url)); err != nil {
		tb.Fatal(err)
	}
	return browsertest.Eval[float64](tb, ctx, `new Promise(done => { const look = () => window.faultline ? done(window.faultline.ready) : setTimeout(look, 5); look(); })`)
}

// TestPageStaysFluent checks that pages of real size load and respond within the documented limits.
func TestPageStaysFluent(t *testing.T) {
	scope.Slow(t)
	sizes := []struct {
		n, megabytes int
	}{{1000, 2}, {100_000, 6}, {1_000_000, 20}}
	if testing.Short() {
		sizes = sizes[:2]
	}
	ctx := browsertest.Start(t)
	for _, size := range sizes {
		t.Run(fmt.Sprint(size.n), func(t *testing.T) {
			f := synthetic.Folder(t, size.n, synthetic.StaleRead)
			began := time.Now()
			if err := reports.Render(f); err != nil {
				t.Fatal(err)
			}
			took := time.Since(began)
			path := filepath.Join(f.Path, rundir.IndexFile)
			fi, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("written in %s, %.2f MB", took.Round(time.Millisecond), float64(fi.Size())/1e6)
			if fi.Size() > int64(size.megabytes)*1e6 {
				t.Errorf("%d bytes, at most %d MB are allowed", fi.Size(), size.megabytes)
			}
			if took > 10*time.Second {
				late(t, "written in %s", took)
			}
			openFluently(t, ctx, "file://"+path)
		})
	}
}

// late reports that something took too long. It fails the test only without -short, as in `make
// pages`, and only if the machine is not busy.
func late(t *testing.T, format string, args ...any) {
	t.Helper()
	if testing.Short() {
		t.Logf(format, args...)
		return
	}
	var load float64
	if b, err := os.ReadFile("/proc/loadavg"); err == nil {
		_, _ = fmt.Sscan(string(b), &load) // 0 if the format is unknown
	}
	if load > 3*float64(runtime.NumCPU()) {
		t.Logf(format+" (the machine is too busy to judge: load %.0f)", append(args, load)...)
		return
	}
	t.Errorf(format, args...)
}

func openFluently(t *testing.T, browser context.Context, url string) {
	t.Helper()
	var loads []float64
	for range 5 {
		ctx, cancel := chromedp.NewContext(browser)
		browsertest.Watch(t, ctx)
		if err := chromedp.Do(ctx, chromedp.EmulateViewport(1280, 900)); err != nil {
			t.Fatal(err)
		}
		loads = append(loads, load(t, ctx, url))
		if len(loads) == 5 {
			answersSoon(t, ctx)
		}
		cancel()
	}
	slices.Sort(loads)
	t.Logf("interactive after %.0f ms (median of 5, worst %.0f ms)", loads[2], loads[4])
	if loads[2] > 2000 {
		late(t, "interactive after %.0f ms", loads[2])
	}
}

// answersSoon measures zooming and filtering, including drawing. It uses the best of five
// measurements, to exclude other work on the machine.
func answersSoon(t *testing.T, ctx context.Context) {
	t.Helper()
	for _, act := range []struct{ name, js string }{
		{"zoom", `v.zoom(0.5)`},
		{"zoom out", `v.zoom(4)`},
		{"pan", `v.pan(0.3)`},
		{"outcome filter", `document.querySelector('[data-filter="outcome:info"]').click()`},
		{"key filter", `(() => { const i = document.getElementById('by-key'); i.value = 'k3'; i.dispatchEvent(new Event('input')); })()`},
		{"no filter", `v.reset()`},
	} {
		js := fmt.Sprintf(`(() => { const v = window.faultline.viewer, t = performance.now(); %s; v.draw(); return performance.now() - t; })()`, act.js)
		ms := browsertest.Eval[float64](t, ctx, js)
		for range 4 {
			ms = min(ms, browsertest.Eval[float64](t, ctx, js))
		}
		t.Logf("%s: %.1f ms", act.name, ms)
		if ms > 100 {
			late(t, "%s took %.0f ms, at most 100 are allowed", act.name, ms)
		}
	}
}

// TestRawEventsAreTheHistory compares the raw events that the page shows for every operation with
// the lines of the history.
func TestRawEventsAreTheHistory(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 1000, func(s *synthetic.Run, r *rundir.Results) {
		synthetic.StaleRead(s, r)
		s.Do(s.Other+50, "n1", 9000, 9001, "write", "redirected", int64(1), int64(1))
		s.Events[len(s.Events)-1].Server, s.Events[len(s.Events)-1].Form = "n2", "script"
	})
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	shown := browsertest.Eval[[]string](t, ctx, `Array.from({length: window.faultline.viewer.d.n}, (_, i) => window.faultline.lines(i)).flat()`)
	b, err := os.ReadFile(f.HistoryPath())
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for line := range strings.SplitSeq(strings.TrimSpace(string(b)), "\n") {
		if !strings.Contains(line, `"process":-1,`) && !strings.Contains(line, `"end":`) {
			want = append(want, line)
		}
	}
	slices.Sort(shown)
	slices.Sort(want)
	if len(shown) != len(want) {
		t.Fatalf("%d events are shown, the history has %d", len(shown), len(want))
	}
	for i := range want {
		if shown[i] != want[i] {
			t.Fatalf("shown %s\nwant  %s", shown[i], want[i])
		}
	}
}

// TestTheFilterFindsKeysInValues checks operations that have no key of their own, like those of the workload watch.
func TestTheFilterFindsKeysInValues(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 10, func(s *synthetic.Run, _ *rundir.Results) {
		s.Events = nil
		for i, request := range []string{"put k1=5", "put k10=6", "get k0..k3", "get k2..k12", "delete k7"} {
			s.Do(s.Other+i, "n1", 10*i, 10*i+5, "write", "", request, "r1")
		}
	})
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	for key, want := range map[string]string{"k1": "0,2", "k10": "1,3", "k7,k0": "2,3,4", "k99": ""} {
		got := browsertest.Eval[string](t, ctx, `(() => {
			const field = document.getElementById('by-key');
			field.value = '`+key+`';
			field.dispatchEvent(new Event('input'));
			return window.faultline.viewer.op.slice().sort().join();
		})()`)
		if got != want {
			t.Errorf("%s: got the operations %q, expected %q", key, got, want)
		}
	}
}

// jumpAndReturn follows a link to an event of another workload, goes back, and opens the last drawing.
const jumpAndReturn = `(async () => {
	const until = (holds) => new Promise((done) => { const look = () => holds() ? done() : setTimeout(look, 5); look(); });
	const $ = (q) => document.querySelector(q), out = [];
	const link = $('a[href*="-op-"]');
	link.scrollIntoView({block: 'center'});
	const before = scrollY;
	link.click();
	await until(() => $('#raw').textContent.startsWith('{"index":' + link.textContent + ','));
	if (!link.hash.startsWith('#' + window.faultline.viewer.workload.name)) out.push('the timeline shows another workload');
	if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');
	history.back();
	await until(() => !location.hash.includes('op-') && Math.abs(scrollY - before) < 2);

	const last = [...document.querySelectorAll('ul.drawings a')].at(-1);
	await until(() => $('#drawing iframe')?.style.height); // Porcupine's script has drawn, and has sent its height
	last.click();
	await until(() => $('#drawing iframe').title.endsWith(last.textContent));
	if ($('#drawing iframe').sandbox.value !== 'allow-scripts') out.push('the drawing has no sandbox');
	return out;
})()`

func TestBackReturnsFromAnEventOnAPhone(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.ThreeWorkloads(t)
	if err := errors.Join(reports.Render(f), chromedp.Do(ctx, chromedp.EmulateViewport(390, 844))); err != nil {
		t.Fatal(err)
	}
	browsertest.Watch(t, ctx)
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, problem := range browsertest.Eval[[]string](t, ctx, jumpAndReturn) {
		t.Error(problem)
	}
}

// TestStoryInTheBrowser opens the page without a network, with each look.
func TestStoryInTheBrowser(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.TruncationRun(t, synthetic.Markup)
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	url := "file://" + filepath.Join(f.Path, rundir.IndexFile)
	browsertest.Watch(t, ctx)
	browsertest.Call(t, ctx, network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: []*network.BlockPattern{{URLPattern: "http{s}?://*:*/*", Block: true}}})
	load(t, ctx, url)
	sameFonts(t, ctx)
	for _, l := range looks() {
		l.apply(t, ctx)
		for _, problem := range browsertest.Eval[[]string](t, ctx, storyProblems) {
			t.Errorf("%s: %s", l.name, problem)
		}
	}
	if err := chromedp.Do(ctx, chromedp.Click(`.events a[href="#evidence-6"]`)); err != nil {
		t.Fatal(err)
	}
	if got := browsertest.Eval[string](t, ctx, `document.querySelector(':target pre').textContent`); got != "Truncating "+synthetic.Markup {
		t.Errorf("the evidence of the truncation is %q", got)
	}
	if browsertest.Eval[bool](t, ctx, `Boolean(window.ran || document.querySelector('img'))`) {
		t.Error("a log line or a file's name became markup")
	}
}

// TestComparisonInABrowser checks that the page of a comparison begins with the answer, and that nothing in it overlaps.
func TestComparisonInABrowser(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	groups := []reports.Group{
		partitioned(t, "correct", nil),
		partitioned(t, `<script>alert(1)</script><img src=x>`, synthetic.StaleRead),
		partitioned(t, "redis-with-a-very-long-name-without-any-spaces mode=replicated reads=replica", synthetic.LostWrite),
	}
	var b bytes.Buffer
	if err := reports.WriteCompareHTML(&b, reports.Compare(groups), reports.Baseline{}); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "compare.html")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	browsertest.Watch(t, ctx)
	if err := chromedp.Do(ctx, chromedp.Navigate("file://"+path)); err != nil {
		t.Fatal(err)
	}
	for _, l := range looks() {
		l.apply(t, ctx)
		reportProblems(t, ctx, l.name, `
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
			if (all('.chip').some(a => !a.href) || all('.cmp td + td').some(e => e.innerText !== '–' && !e.querySelector('a[href]'))) out.push('a cell has no link');`)
		reportProblems(t, ctx, l.name, `
			const table = document.querySelector('.summary'), narrow = table.cloneNode(true);
			narrow.style.width = '1px'; // as if it had many columns
			const name = narrow.querySelector('tbody th a');
			name.textContent = 'linearizable';
			table.after(narrow);
			const word = document.createRange();
			word.selectNodeContents(name);
			if (innerWidth > 760 && word.getClientRects().length > 1) out.push('the table breaks a word');
			narrow.remove();`)
	}
}

// storyProblems lists what is wrong with the story on the open page.
const storyProblems = `(() => {
	const out = [], all = q => [...document.querySelectorAll(q)].filter(e => e.checkVisibility());
	const box = e => e.getBoundingClientRect();
	const overlap = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
	const light = color => color.match(/[\d.]+/g).slice(0, 3)
		.map(c => ((c / 255 + 0.055) / 1.055) ** 2.4).reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
	if (all('.lane').length !== 3 || all('.events li').length !== 7) out.push('lanes or events are missing');
	if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');
	for (const e of all('h1, .lane, .label, .events li')) {
		if (box(e).bottom > innerHeight || box(e).right > innerWidth) out.push('not on the first screen: ' + e.textContent);
	}
	const marks = all('.track .pin, .label');
	for (const [i, a] of marks.entries()) {
		for (const b of marks.slice(0, i)) if (overlap(box(a), box(b))) out.push(a.textContent + ' covers ' + b.textContent);
		const style = getComputedStyle(a), ratio = light(style.color) / light(style.backgroundColor);
		if (Math.max(ratio, 1 / ratio) < 4.5) out.push('too little contrast: ' + a.textContent);
	}
	const order = all('.track .pin').sort((a, b) => box(a).left - box(b).left).map(e => e.textContent).join('');
	if (order !== '1234567') out.push('from left to right, the events are ' + order);
	for (const a of all('.story a')) if (!document.querySelector(a.hash + ' pre')) out.push('no evidence at ' + a.hash);
	return out;
})()`

// partitioned returns a column with one rendered run, whose partitions each cut off one node.
func partitioned(t *testing.T, name string, shape func(*synthetic.Run, *rundir.Results)) reports.Group {
	t.Helper()
	f, r := synthetic.Partitioned(t, shape)
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	return reports.Group{Name: name, Runs: []rundir.Results{r}, Folders: []string{f.Path}, Pages: []string{filepath.Join(f.Path, rundir.IndexFile)}}
}
