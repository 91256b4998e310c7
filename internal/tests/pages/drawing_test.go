//go:build !short

package pages

import (
	"os/exec"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// barsFitTheirTexts is true if each operation's bar is as wide as its text. Porcupine measures the texts to place the
// bars, so the bars are too narrow if it has drawn before its frame had a layout. It never draws a second time.
const barsFitTheirTexts = `(bars => bars.length > 1 && bars.every((bar) => {
	const text = bar.nextElementSibling.getBBox().width
	return text > 0 && bar.getBBox().width >= text
}))([...document.querySelectorAll('.history-rect')])`

// isAtTheError is true if the bar with the focus is on the screen, and Porcupine says that its operation is illegal.
const isAtTheError = `(bar => bar.matches('.target-rect') && bar.getBoundingClientRect().left < innerWidth &&
	bar.getBoundingClientRect().right > 0 && document.querySelector('.tooltip').checkVisibility() &&
	document.querySelector('.tooltip').textContent.includes('invalid op'))(document.activeElement)`

// TestIntegrationFirstDrawing loads a lone report again and again on a busy machine, and then uses only the keyboard.
func TestIntegrationFirstDrawing(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode: a browser, for seconds")
	}
	f := newFolder(t)
	s := sample{
		name: "stale", codes: []int{exit.Anomalies}, page: "runs/raft-*/index.html",
		command: "run --on sim --seed 1 --opt vary=false --nemesis partition --time 4s --rate 200 --opt reads=local",
	}
	f.perform(t, s)
	alone := f.alone(t, f.page(t, s))
	b := tab{t, browsertest.Start(t)}
	browsertest.Watch(t, b.ctx)
	keepBusy(t)

	const loads = 30
	for range loads {
		b.open("about:blank")
		b.open(alone)
		b.seeDrawing()
		b.untilInFrame(1, barsFitTheirTexts)
	}

	const enter, tabKey, home, right = 13, 9, 36, 39
	b.text(`scrollTo(0, 0), ''`)
	b.eventually("Tab reaches the link to the drawing", func() (bool, error) {
		b.press("Tab", tabKey)
		return b.has(`nav a[href="#porcupine"]:focus`), nil
	})
	b.press("Enter", enter)
	b.until(`location.hash === '#porcupine'`)
	for range b.texts(`[...document.querySelectorAll('ul.drawings a, #drawing iframe')].map((e) => e.tagName)`) {
		b.press("Tab", tabKey)
	}
	b.untilInFrame(1, `document.activeElement.id === 'jump-link'`)
	b.press("Enter", enter)
	b.untilInFrame(1, isAtTheError)
	b.press("Home", home)
	b.untilInFrame(1, `document.activeElement.matches('.target-rect') && !`+isAtTheError)
	b.untilInFrame(1, `document.activeElement.dataset.visited = 'yes'`)
	b.press("ArrowRight", right)
	b.untilInFrame(1, `document.activeElement.matches('.target-rect:not([data-visited])')`)
}

// keepBusy starts a process that uses a whole processor until the test ends. It also ends if the test is killed.
func keepBusy(t *testing.T) {
	t.Helper()
	busy := exec.CommandContext(t.Context(), "sh", "-c", `while kill -0 $PPID; do :; done`)
	if err := busy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = busy.Wait() }) // the end of the test's context kills it
}
