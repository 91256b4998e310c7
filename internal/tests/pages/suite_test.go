//go:build !short

package pages

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

const gridSuite = `
name: grid
seed: 1
defaults: {on: sim, workload: "lock,register,cache", nemesis: partition, rate: 300, opts: {vary: false}, expect: documented}
runs:
  - {name: correct}
  - {name: local reads, opts: {reads: local}}
  - {name: "</script><img src=x onerror=alert(1)>", bug: stale-read}
`

// TestIntegrationSuitePage reads the page of a suite among its runs, and then opens each cell without them.
func TestIntegrationSuitePage(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode: a browser, for seconds")
	}
	b := tab{t, browsertest.Start(t)}
	browsertest.Watch(t, b.ctx)
	f := newFolder(t)
	s := sample{name: "grid", command: "suite ../grid.yaml", codes: []int{exit.Anomalies}, page: "runs/suite-*/index.html"}
	f.perform(t, s)
	file := f.page(t, s)
	for _, home := range []string{"file://" + filepath.Join(f.dir, file), f.serve(t) + "/runs/" + file} {
		b.open(home)
		b.openReport("#grid a")
		b.click("#reports dialog a")
		b.until(`document.getElementById('viewer')`)
		b.click("nav a#suite[href]")
		b.until(`document.getElementById('grid')`)
	}
	b.open(f.alone(t, f.page(t, sample{name: s.name, page: "runs/raft-*/index.html"})))
	if b.has(`a[href]:not([href^="#"], [href^="https:"]), a[href*="faultline-dev"]`) {
		t.Error("a run's page that is sent alone has a dead link")
	}

	alone := f.alone(t, file)
	if err := os.RemoveAll(filepath.Join(f.dir, s.name)); err != nil {
		t.Fatal(err)
	}
	b.open(alone)
	b.onEachScreen(func() { b.fits(true) })
	cells := b.texts(`[...document.querySelectorAll('#grid .outcome')].map((a) => a.hash)`)
	if len(cells) != 9 || b.has("img") || !b.has("main > #grid:first-child .documented") {
		t.Fatalf("the page does not begin with the grid, or a name became markup; the cells are %q", cells)
	}
	for _, hash := range cells {
		b.readCell(fmt.Sprintf(`#grid a[href=%q]`, hash))
	}
	if b.has(`a[href]:not([href^="#"], [href^="https:"])`) {
		t.Error("a link needs another file")
	}

	b.openReport(`#grid .invalid a[href$="/porcupine"]`)
	b.untilInFrame(1, isOnScreen("#porcupine"))
	link := b.text("location.href")
	b.back(alone)
	b.until(`!document.querySelector('dialog').open`)
	b.open("about:blank")
	b.open(link) // as if somebody had sent that address
	b.untilInFrame(2, hasDrawing)
	b.eventually("Tab reaches the drawing", func() (bool, error) { // Escape must close the report from there too
		b.press("Tab", 9)
		return b.holdsInFrame(2, `document.activeElement.matches('#jump-link, .target-rect')`)
	})
	b.closeReport()

	const textAtOnce = `(document.querySelector('#grid .outcome').click(), document.querySelector('dialog[open] > p')?.textContent ?? '')`
	if got := b.text(textAtOnce); !strings.HasPrefix(got, "Opening") {
		t.Errorf("while it unpacks a report, the page shows %q", got)
	}
}

// TestIntegrationPrintedSuite checks that paper has each failure of a suite, and each column of its tables.
func TestIntegrationPrintedSuite(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode: a browser, for seconds")
	}
	f := newFolder(t)
	const text = "name: twice" + suiteCases + "  - {name: local reads again, opts: {vary: false, reads: local}}\n"
	if err := os.WriteFile(filepath.Join(f.dir, "twice.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := sample{name: "twice", command: "suite ../twice.yaml --shrink 0", codes: []int{exit.Anomalies}, page: "runs/suite-*/index.html"}
	f.perform(t, s)
	b := tab{t, browsertest.Start(t)}
	b.open(f.alone(t, f.page(t, s)))
	const widthOfPaper = 700 // A4 without its margins
	b.do(chromedp.EmulateViewport(widthOfPaper, 1000))
	browsertest.Call(b, b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	b.until(`(all => all.length === 2 && all.every((d) => d.lastElementChild.checkVisibility()))([...document.querySelectorAll('[aria-label=Failures] > details')])`)

	// The table of a deployment has long headings, but needs containers.
	b.text(`document.querySelector('.cases thead tr').insertAdjacentHTML('beforeend', '<th>writes that were lost</th>'.repeat(5)), ''`)
	b.until(`document.querySelector('.cases').getBoundingClientRect().right <= innerWidth`)
}

// readCell opens the report of a cell, and looks at its story, its evidence and its drawing.
func (b tab) readCell(link string) {
	b.Helper()
	workload := b.text(fmt.Sprintf(`document.querySelector(%q).parentElement.querySelector('.workload').textContent`, link))
	hasPassed := b.has(strings.Replace(link, " a[", " .valid a[", 1))
	b.openReport(link)
	b.untilInFrame(1, fmt.Sprintf(`document.title.includes(' %s, ') && document.documentElement.scrollWidth <= innerWidth`, workload))
	if !hasPassed {
		b.untilInFrame(1, `(document.querySelector('#story .events a').click(), true)`)
		b.untilInFrame(1, isOnScreen("#evidence-1 pre"))
	}
	b.untilInFrame(2, hasDrawing)
	b.closeReport()
	b.until(`document.activeElement.matches(%q)`, link)
}

func isOnScreen(selector string) string {
	return fmt.Sprintf(`(e => e.checkVisibility() && e.getBoundingClientRect().top < innerHeight)(document.querySelector(%q))`, selector)
}

// openReport follows a link to one of the reports in a suite's page, by keyboard.
func (b tab) openReport(link string) {
	b.Helper()
	b.text(fmt.Sprintf(`document.querySelector(%q).focus(), ''`, link))
	b.press("Enter", 13)
	b.until(`document.activeElement.matches('dialog[open] iframe')`)
	b.untilInFrame(1, `document.querySelector('h1') && getComputedStyle(document.querySelector('nav')).position === 'sticky'`)
}

func (b tab) closeReport() {
	b.Helper()
	b.press("Escape", 27)
	b.until(`!document.querySelector('dialog').open && !location.hash.startsWith('#report-')`)
}

// press presses a key. chromedp.KeyEvent would send its character afterwards, to whatever has the focus by then.
func (b tab) press(key string, code int64) {
	b.Helper()
	browsertest.Call(b, b.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: key, Code: key, WindowsVirtualKeyCode: code})
}
