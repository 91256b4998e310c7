//go:build !short

package tests_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// obstacles lists what keeps somebody with a keyboard, a screen reader or weak eyes from using the open page.
// It unfolds the page first. The contrast is that of WCAG 2, level AA.
const obstacles = `(() => {
	const out = [], all = (q) => [...document.querySelectorAll(q)].filter((e) => e.checkVisibility());
	const report = (e, problem) => out.push(problem + ': ' + e.outerHTML.slice(0, 80));
	document.querySelectorAll('details').forEach((d) => { d.open = true; });
	document.querySelector('button[aria-pressed=true]')?.click();

	for (const e of all('[role=img] :is(a, button, input, select)')) report(e, 'a control inside a picture');
	for (const e of all('select:not([aria-label])')) report(e, 'a control without a name');
	for (const e of all('button[aria-label]')) {
		const word = e.textContent.toLowerCase().match(/[a-z]+/)?.[0] ?? '';
		if (!e.ariaLabel.toLowerCase().includes(word)) report(e, 'a name without the visible text');
	}
	for (const e of all('body *')) {
		const scrolls = getComputedStyle(e).overflowX === 'auto' && e.scrollWidth > e.clientWidth;
		if (scrolls && !e.hasAttribute('tabindex') && !e.querySelector('a')) report(e, 'the keyboard cannot scroll');
	}

	const channels = (color) => color.match(/[\d.]+/g).map(Number);
	const luminance = (rgb) => {
		const [r, g, b] = rgb.map((x) => x / 255).map((x) => x <= 0.04045 ? x / 12.92 : ((x + 0.055) / 1.055) ** 2.4);
		return 0.2126 * r + 0.7152 * g + 0.0722 * b;
	};
	for (const e of all('button, td, dt, p, summary, .guides span')) {
		let opacity = 1, behind = null;
		for (let outer = e; outer; outer = outer.parentElement) {
			const style = getComputedStyle(outer), background = channels(style.backgroundColor);
			opacity *= style.opacity;
			if (!behind && background.length === 3) behind = background;
		}
		const ink = channels(getComputedStyle(e).color).map((x, i) => opacity * x + (1 - opacity) * behind[i]);
		const [dark, light] = [luminance(ink), luminance(behind)].sort((a, b) => a - b);
		if ((light + 0.05) / (dark + 0.05) < 4.5) report(e, 'low contrast');
	}
	return out;
})()`

func TestPagesAreAccessible(t *testing.T) {
	scope.Slow(t)
	eachLook(t, func(ctx context.Context, name string) {
		for _, obstacle := range browsertest.Eval[[]string](t, ctx, obstacles) {
			t.Errorf("%s: %s", name, obstacle)
		}
	})
}

func TestALongSettingLeavesRoomForItsExplanation(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 400, synthetic.StaleRead)
	s, err := reports.Read(f)
	if err != nil {
		t.Fatal(err)
	}
	long := rundir.Setting{Name: "client-output-buffer-limit", Value: strings.Repeat("64mb", 40), Doc: "set by faultline"}
	s.Test = &rundir.Test{About: rundir.About{Settings: []rundir.Setting{long}}}
	if err := reports.RenderSource(f, s); err != nil {
		t.Fatal(err)
	}
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	for _, l := range looks() {
		l.apply(t, ctx)
		reportProblems(t, ctx, l.name, `
			if (document.querySelector('.kv dd').offsetWidth < 300) out.push('the explanation is too narrow');
			if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');`)
	}
}

func TestRawDataIsFoldedUntilALinkLeadsToIt(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.TruncationRun(t, synthetic.Markup)
	if err := f.WriteNodes([]rundir.Node{{Name: "n1", Status: "role:master"}}); err != nil {
		t.Fatal(err)
	}
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	const shown = `[...document.querySelectorAll('#evidence pre, #nodes pre')].filter((e) => e.checkVisibility()).map((e) => e.textContent).join()`
	if got := browsertest.Eval[string](t, ctx, `document.querySelector('#nodes pre').textContent`); got != "role:master" {
		t.Errorf("the status of the node is %q", got)
	}
	if got := browsertest.Eval[string](t, ctx, shown); got != "" {
		t.Errorf("the page shows %q at once", got)
	}
	if err := chromedp.Do(ctx, chromedp.Click(`.events a[href="#evidence-6"]`)); err != nil {
		t.Fatal(err)
	}
	settle(t, ctx)
	if got := browsertest.Eval[string](t, ctx, shown); got != "Truncating "+synthetic.Markup {
		t.Errorf("after a click on the truncation, the page shows %q", got)
	}
}
