//go:build !short

package pages

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
)

// TestIntegrationPages reads each kind of page as a lone file and through `faultline serve`.
func TestIntegrationPages(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode: real nodes, for seconds")
	}
	f := record(t)
	server := f.serve(t)
	newTab := func(t *testing.T) tab {
		t.Helper()
		ctx := browsertest.Start(t)
		browsertest.Watch(t, ctx, server+"/style.css")
		return tab{t, ctx}
	}
	for _, s := range append(samples(), comparison()) {
		t.Run(s.name, func(t *testing.T) { newTab(t).readEverywhere(f, s, server) })
	}
	t.Run("serve", func(t *testing.T) { newTab(t).browse(server) })
}

// readEverywhere reads the page of a sample alone, through the server, and among the files to which it links.
func (b tab) readEverywhere(f folder, s sample, server string) {
	file := f.page(b.T, s)
	b.open(f.alone(b.T, file))
	b.read(s)
	if s.name == "several" { // the server must then write the page itself
		if err := os.Remove(filepath.Join(f.dir, file)); err != nil {
			b.Fatal(err)
		}
	}
	if path.Base(file) == "index.html" { // the server writes its own comparisons
		b.open(server + "/runs/" + file)
		b.read(s)
	}
	if !b.has("#viewer, #reports") { // the pages of a run and of a suite have no links to other files
		b.open("file://" + filepath.Join(f.dir, file))
		if !b.has(`a[href$="index.html"]`) {
			b.Error("in its folder, the page does not link to its runs")
		}
		b.followLinks()
	}
}

// read uses all that the open page offers.
func (b tab) read(s sample) {
	for _, selector := range s.has {
		if !b.has(selector) {
			b.Fatalf("%s lacks %s", b.text("location.href"), selector)
		}
	}
	b.onEachScreen(func() {
		b.fits(false)
		if b.has("#viewer") {
			b.filter()
		}
		b.followFragments(false)
	})
	if b.has("#porcupine") {
		b.seeDrawing()
	}
	if b.has("#reports") {
		b.openReport(`main a[href^="#report-"]`)
		b.closeReport()
	}
	b.followLinks()
	b.followFragments(true)
}

// filter narrows the timeline by the key of the first anomaly and by the outcome, in each workload.
func (b tab) filter() {
	const matching = `Number(document.getElementById('status').textContent.replaceAll(',', '').match(/^\d+/))`
	count := func() int { return browsertest.Eval[int](b, b.ctx, matching) }
	choose := func(id, value string) {
		b.until(`(e => (e.value = %q, ['input', 'change'].every((type) => e.dispatchEvent(new Event(type)))))(document.getElementById(%q))`, value, id)
	}
	all := count()
	key := b.text(`document.querySelector('#anomaly-1 .key')?.textContent.match(/on key (\S+),/)?.[1] ?? faultline.viewer.m.keys[0]`)
	b.enter("#by-key", key)
	if ofKey := count(); ofKey == 0 || ofKey == all {
		b.Errorf("%d of %d operations have the key %q", ofKey, all, key)
	}
	choose("by-key", "no such key")
	b.until(`%s === 0`, matching)
	choose("by-key", "")
	b.until(`%s === %d`, matching, all)

	const toggle = `document.querySelector('[data-filter="outcome:ok"]').click(), ''`
	b.text(toggle)
	b.until(`%s < %d`, matching, all)
	b.text(toggle)
	b.until(`%s === %d`, matching, all)

	first := b.text(`document.getElementById('by-workload')?.value ?? ''`)
	for _, workload := range b.texts(`[...document.querySelectorAll('#by-workload option:not(:checked)')].map((o) => o.value)`) {
		kinds := b.text(`faultline.viewer.m.fs.join()`)
		choose("by-workload", workload)
		b.until(`faultline.viewer.m.fs.join() !== %q && %s > 0`, kinds, matching)
	}
	if b.has("#by-workload") {
		choose("by-workload", first)
		b.until(`%s === %d`, matching, all)
	}
}

// seeDrawing checks that Porcupine's script has drawn operations in its frame, which the page itself cannot look into.
func (b tab) seeDrawing() {
	b.text(`document.getElementById('porcupine').scrollIntoView(), ''`)
	b.untilInFrame(1, hasDrawing)
}

const hasDrawing = `document.querySelector('svg .history-rect')`

// untilInFrame waits until a script returns true in the page's first frame, or at a greater depth in that frame's first one.
func (b tab) untilInFrame(depth int, script string) {
	b.Helper()
	b.eventually("in a frame, "+script, func() (bool, error) { return b.holdsInFrame(depth, script) })
}

func (b tab) holdsInFrame(depth int, script string) (bool, error) {
	tree, err := chromedp.Call(b.ctx, page.GetFrameTree, cdp.Empty{})
	if err != nil {
		return false, err
	}
	frame := tree.FrameTree
	for range depth {
		if len(frame.ChildFrames) == 0 {
			return false, nil
		}
		frame = frame.ChildFrames[0]
	}
	world, err := chromedp.Call(b.ctx, page.CreateIsolatedWorld, page.CreateIsolatedWorldParams{FrameID: frame.Frame.ID})
	if err != nil {
		return false, err
	}
	inFrame := func(p *runtime.EvaluateParams) { p.ContextID = world.ExecutionContextID }
	return chromedp.Run(b.ctx, chromedp.Evaluate[bool]("Boolean("+script+")", inFrame))
}

// browse uses the server's own pages.
func (b tab) browse(server string) {
	for _, address := range []string{"/trends", "/"} {
		b.open(server + address)
		b.onEachScreen(func() { b.fits(true) })
		b.followFragments(false)
		b.followLinks()
	}
	b.listed("hunt", "suite", "comparing-suite", "valid", "register", "lock", "several", "real")

	b.enter("input[name=q]", "reads=local")
	b.click(".search button")
	b.listed("suite", "comparing-suite", "register", "several", "real")
	b.back(server + "/")
	b.text(`document.querySelector('input[name=q]').value = 'sim', document.querySelector('select[name=verdict]').value = 'invalid'`)
	b.click(".search button")
	b.listed("suite", "comparing-suite", "register", "lock", "several")
	b.back(server + "/")

	b.text(`document.querySelectorAll('input[name=run][value^="suite/"]').forEach((box) => box.click()), ''`)
	b.click(`form[action="/compare"] > button`)
	if !b.has(`a[href$="/index.html"]`) {
		b.Error("the comparison does not link to its runs")
	}
	b.read(comparison())

	b.open(server + "/")
	b.click(`a[aria-label^="files of several/"]`)
	b.onEachScreen(func() { b.fits(true) })
	b.followLinks()
	b.click(`form[action$="/check"] button`)
	b.until(`/Checked again.*invalid/s.test(document.querySelector('.note').textContent)`)
	b.fits(true)
}

// listed checks that the list has runs, suites or hunts of exactly these samples.
func (b tab) listed(want ...string) {
	b.Helper()
	var got []string
	for _, name := range b.texts(`[...document.querySelectorAll('td.name a:first-child')].map((a) => a.textContent)`) {
		first, _, _ := strings.Cut(name, "/")
		got = append(got, first)
	}
	slices.Sort(got)
	slices.Sort(want)
	if got = slices.Compact(got); !slices.Equal(got, want) {
		b.Errorf("%s lists %q, want %q", b.text("location.href"), got, want)
	}
}
