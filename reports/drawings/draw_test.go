package drawings

import (
	"context"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/porcupine/drawing"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

const hostile = `</script><img src=x><!--`

// hostilePage draws a stale read in which the key, a value, the node and the fault are markup.
func hostilePage(t *testing.T) string {
	t.Helper()
	var events []history.Event
	add := func(p history.Process, f string, values ...any) {
		for i, typ := range []history.Type{history.Invoke, history.OK} {
			e := history.Event{Process: p, Type: typ, F: f, Key: hostile, Node: hostile, Value: values[i]}
			e.Time = time.Duration(len(events)+1) * time.Second
			events = append(events, e)
		}
	}
	add(13, "write", hostile, hostile)
	start := map[string]any{"id": "1", "phase": "start", "targets": []any{"n2"}}
	add(history.Nemesis, hostile, start, start)
	add(4, "write", "new", "new")
	add(7, "read", nil, hostile)
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	s := crosscheck.Subject{History: h, Model: "register", Names: actors.Names{Clients: 10}}
	o := s.Ask(t.Context(), crosscheck.Findings{Anomalies: linear.Check(t.Context(), h, model.Register()).Anomalies})
	if len(o.Violations) != 1 {
		t.Fatalf("got %+v, expected one violation", o)
	}
	var page strings.Builder
	drawings := Drawable{Subject: s, Violations: o.Violations}.Draw(t.Context(), []int{0})
	if err := drawing.Write(&page, drawings...); err != nil {
		t.Fatal(err)
	}
	return page.String()
}

func TestPageHasNoMarkupOfUsers(t *testing.T) {
	t.Parallel()
	page := hostilePage(t)
	if strings.Contains(page, "<img") || strings.Contains(page, "<!--") || strings.Count(page, "</script>") != 1 {
		t.Errorf("the page has a user's markup")
	}
}

// pointAtAll points at each bar, and collects the tooltips in the page.
const pointAtAll = `<script>
for (const bar of document.querySelectorAll('.target-rect')) {
  for (const name of ['mouseover', 'mousemove']) bar.dispatchEvent(new MouseEvent(name))
  document.body.appendChild(document.createElement('aside')).append(...document.querySelector('.tooltip').childNodes)
}
for (const script of document.querySelectorAll('script')) script.remove()
</script>`

// opened returns the elements of a page after its scripts have run.
func opened(t *testing.T, page string) string {
	t.Helper()
	scope.Slow(t)
	chromium, err := exec.LookPath("chromium")
	if err != nil && os.Getenv("FAULTLINE_REQUIRE_CHROMIUM") != "1" {
		t.Skip("there is no chromium to open the page in")
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "porcupine.html")
	if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, chromium, "--headless", "--no-sandbox", "--disable-gpu",
		"--disable-background-networking", "--virtual-time-budget=10000", "--dump-dom", "file://"+path).Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestPageInABrowser(t *testing.T) {
	t.Parallel()
	dom, text := opened(t, hostilePage(t)+pointAtAll), html.EscapeString(hostile)
	for _, want := range []string{
		"<h1>The operations on key " + text,
		">client 3</text>",
		`>wrote "new" at ` + text + "</text>",
		text + " of n2</text>",
		`New state:</strong><br>"` + text + `"`,
		"Invoked: 1.000000 s",
		"linearization-invalid linearization-point",
	} {
		if !strings.Contains(dom, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if strings.Contains(dom, "<img") {
		t.Error("a user's text has become an element")
	}
}

// lateFrame gives its frame a layout only after the frame's script has run. Then it counts the texts that are wider than their bars.
const lateFrame = `<iframe style="display: none" srcdoc="%s" onload="this.style.display = ''"></iframe><script>
addEventListener('message', () => {
  const bars = [...frames[0].document.querySelectorAll('#canvas .history-rect')]
  const garbled = bars.filter((bar) => bar.nextSibling.getBBox().width > bar.getBBox().width)
  document.title = bars.length + ' bars, ' + garbled.length + ' garbled'
})
</script>`

func TestADrawingWaitsForTheLayoutOfItsFrame(t *testing.T) {
	t.Parallel()
	dom := opened(t, fmt.Sprintf(lateFrame, html.EscapeString(hostilePage(t))))
	if title, _, _ := strings.Cut(dom, "</title>"); !strings.HasSuffix(title, "3 bars, 0 garbled") {
		t.Errorf("got %.200s", title)
	}
}
