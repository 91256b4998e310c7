//go:build !short

package tests_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/gofont/goregular"

	"github.com/faultline-dev/faultline/internal/tests/browsertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// shotScale is the factor by which reference pictures are reduced, which hides differences in
	// font smoothing.
	shotScale = 8
	// shotTolerance is the maximum mean difference of the reduced pictures, in shades of 255. An
	// additional paragraph makes a difference of about 10.
	shotTolerance = 3.0
)

var update = flag.Bool("update", false, "write the reference pictures again")

type look struct {
	name          string
	width, height int64
	scheme        string
}

func looks() []look {
	return []look{
		{"desktop-light", 1280, 900, "light"},
		{"desktop-dark", 1280, 900, "dark"},
		{"phone-light", 390, 844, "light"},
		{"phone-dark", 390, 844, "dark"},
	}
}

// TestPictures compares the first screen of each situation's page with a reference picture. Fonts
// differ between machines, so it runs only if FAULTLINE_PICTURES is set: `make pictures`.
// FAULTLINE_SHOTS is a folder for pictures of the complete pages.
func TestPictures(t *testing.T) {
	if os.Getenv("FAULTLINE_PICTURES") == "" {
		t.Skip("skipped: pictures depend on the machine's fonts; compare them with `make pictures`")
	}
	dir := os.Getenv("FAULTLINE_SHOTS")
	eachLook(t, func(ctx context.Context, name string) {
		compareShot(t, name, shot(t, ctx, chromedp.CaptureScreenshot()))
		reportProblems(t, ctx, name, `
			const needed = innerWidth > 640 ? ['h1', '.answer:not(.story ~ *)', '.story'] : ['h1', '.answer:not(.story ~ *)'];
			const first = document.querySelector('.story') ? found.filter(([q]) => needed.includes(q)) : found;
			for (const [q, r] of first) if (r.top < 0 || r.bottom > innerHeight) out.push(q + ' is not on the first screen');
			if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');`)
		if dir == "" {
			return
		}
		whole := shot(t, ctx, chromedp.FullScreenshot(100))
		if err := os.WriteFile(filepath.Join(dir, name+".png"), whole, 0o644); err != nil {
			t.Fatal(err)
		}
	})
}

// TestVerdictComesFirst checks, for all screens and fonts, that the verdict, the event and the
// explanation are visible at the top of the page, in this order.
func TestVerdictComesFirst(t *testing.T) {
	scope.Slow(t)
	eachLook(t, func(ctx context.Context, name string) {
		reportProblems(t, ctx, name, `
			if (found[0]?.[0] !== 'h1') return ['no sentence of the verdict'];
			for (const [i, [q, r]] of found.entries()) {
				if (r.height === 0 || r.width === 0) out.push(q + ' is not shown');
				if (i > 0 && r.top < found[i-1][1].bottom) out.push(q + ' begins above the end of ' + found[i-1][0]);
			}
			const later = document.querySelector('table, .plot, #viewer');
			if (later && later.getBoundingClientRect().top < found.at(-1)[1].bottom) out.push('tables or charts come before the verdict');`)
	})
}

// eachLook opens the page of each situation with each look.
func eachLook(t *testing.T, check func(ctx context.Context, name string)) {
	t.Helper()
	ctx := browsertest.Start(t)
	for name, shape := range synthetic.Situations() {
		f := synthetic.Folder(t, 1000, shape)
		if err := reports.Render(f); err != nil {
			t.Fatal(err)
		}
		load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
		sameFonts(t, ctx)
		for _, l := range looks() {
			l.apply(t, ctx)
			check(ctx, name+"-"+l.name)
		}
	}
}

// reportProblems runs statements that append problems to out. They can use found: the verdict's sentence,
// the answer, the story, the event and the explanation, each with its position on the page.
func reportProblems(t *testing.T, ctx context.Context, name, js string) {
	t.Helper()
	wrong := browsertest.Eval[[]string](t, ctx, `(() => {
		const found = ['h1', '.answer:not(.story ~ *)', '.findings', '.story', '.lead', '.story ~ .answer', 'header > div > .reading:not(.answer)'].filter(q => document.querySelector(q)).map(q => [q, document.querySelector(q).getBoundingClientRect()]);
		const out = [];
		`+js+`
		return out;
	})()`)
	for _, w := range wrong {
		t.Errorf("%s: %s", name, w)
	}
}

// TestPicturesTellPagesApart checks that the tolerance is small enough to distinguish the pages.
func TestPicturesTellPagesApart(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, l := range looks() {
		a, b := goldenShot(t, "lost-write-"+l.name), goldenShot(t, "causal-violation-"+l.name)
		if d := difference(a, b); d < 2*shotTolerance {
			t.Errorf("%s: two situations differ by %.1f of 255", l.name, d)
		}
	}
}

func goldenShot(t *testing.T, name string) image.Image {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", "shots", name+".png"))
	if err != nil {
		t.Fatal(err)
	}
	img, err := png.Decode(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// sameFonts makes the page use fonts that are the same on every machine.
func sameFonts(tb testing.TB, ctx context.Context) {
	tb.Helper()
	for _, f := range []struct {
		family, weight string
		ttf            []byte
	}{{"shot-sans", "400", goregular.TTF}, {"shot-sans", "700", gobold.TTF}, {"shot-mono", "400", gomono.TTF}} {
		browsertest.Eval[bool](tb, ctx, fmt.Sprintf(`(async () => {
			const font = new FontFace(%q, Uint8Array.from(atob(%q), c => c.charCodeAt(0)), {weight: %q});
			document.fonts.add(await font.load());
			return true;
		})()`, f.family, base64.StdEncoding.EncodeToString(f.ttf), f.weight))
	}
	browsertest.Eval[bool](tb, ctx, `(async () => {
		const style = document.documentElement.style;
		style.setProperty('--sans', 'shot-sans');
		style.setProperty('--mono', 'shot-mono');
		await document.fonts.ready;
		return true;
	})()`)
}

// apply sets the screen size and the colour scheme of the open page.
func (l look) apply(tb testing.TB, ctx context.Context) {
	tb.Helper()
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(l.width, l.height)); err != nil {
		tb.Fatal(err)
	}
	browsertest.Call(tb, ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: l.scheme}},
	})
	settle(tb, ctx)
}

// shot takes a picture of the open page.
func shot(tb testing.TB, ctx context.Context, take chromedp.Action[[]byte]) []byte {
	tb.Helper()
	b, err := chromedp.Run(ctx, take)
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

// settle waits until all changes have been drawn.
func settle(tb testing.TB, ctx context.Context) {
	tb.Helper()
	browsertest.Eval[bool](tb, ctx, `new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))`)
}

func compareShot(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", "shots", name+".png")
	small := shrink(t, got)
	if *update {
		var b bytes.Buffer
		if err := png.Encode(&b, small); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want := goldenShot(t, name)
	if want.Bounds() != small.Bounds() {
		t.Fatalf("%s is %v, the page %v", path, want.Bounds(), small.Bounds())
	}
	if d := difference(want, small); d > shotTolerance {
		t.Errorf("%s: the page differs by %.1f of 255, at most %.1f are allowed; run with -update and look", path, d, shotTolerance)
	}
}

// shrink averages blocks of shotScale × shotScale pixels.
func shrink(t *testing.T, b []byte) *image.RGBA {
	t.Helper()
	big, err := png.Decode(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	r := big.Bounds()
	small := image.NewRGBA(image.Rect(0, 0, r.Dx()/shotScale, r.Dy()/shotScale))
	for y := range small.Rect.Dy() {
		for x := range small.Rect.Dx() {
			var sum [3]uint32
			for i := range shotScale * shotScale {
				cr, cg, cb, _ := big.At(r.Min.X+x*shotScale+i%shotScale, r.Min.Y+y*shotScale+i/shotScale).RGBA()
				sum[0], sum[1], sum[2] = sum[0]+cr>>8, sum[1]+cg>>8, sum[2]+cb>>8
			}
			n := uint32(shotScale * shotScale)
			small.SetRGBA(x, y, color.RGBA{uint8(sum[0] / n), uint8(sum[1] / n), uint8(sum[2] / n), 255})
		}
	}
	return small
}

func difference(a, b image.Image) float64 {
	sum, n := 0.0, 0
	for y := range a.Bounds().Dy() {
		for x := range a.Bounds().Dx() {
			r1, g1, b1, _ := a.At(x, y).RGBA()
			r2, g2, b2, _ := b.At(x, y).RGBA()
			for _, d := range [3]int{int(r1>>8) - int(r2>>8), int(g1>>8) - int(g2>>8), int(b1>>8) - int(b2>>8)} {
				sum += float64(max(d, -d))
				n++
			}
		}
	}
	return sum / float64(n)
}

// TestHostilePageRunsNothing checks that in a page with hostile values no script runs, nothing is
// requested, and the viewer works.
func TestHostilePageRunsNothing(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 100, synthetic.Hostile)
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	url := "file://" + filepath.Join(f.Path, rundir.IndexFile)
	browsertest.Watch(t, ctx)
	load(t, ctx, url)
	if ran := browsertest.Eval[bool](t, ctx, `Boolean(window.hostileRan)`); ran {
		t.Error("a value ran as script")
	}
	if n := browsertest.Eval[int](t, ctx, `document.querySelectorAll('img').length`); n != 0 {
		t.Errorf("%d values became pictures", n)
	}
	text := browsertest.Eval[string](t, ctx, `(() => { const v = window.faultline.viewer; v.choose(0); v.hover(v.left + 5, 5); return document.getElementById('raw').textContent; })()`)
	if text == "" {
		t.Error("no raw events")
	}
}

// TestKeyboard checks that the timeline is usable without a mouse.
func TestKeyboard(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 1000, synthetic.StaleRead)
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	load(t, ctx, "file://"+filepath.Join(f.Path, rundir.IndexFile))
	key := func(k string) string {
		return fmt.Sprintf(`document.getElementById('ops').dispatchEvent(new KeyboardEvent('keydown', {key: %q, cancelable: true}));`, k)
	}
	before := browsertest.Eval[float64](t, ctx, `window.faultline.viewer.t1 - window.faultline.viewer.t0`)
	after := browsertest.Eval[float64](t, ctx, key("+")+key("+")+key("ArrowRight")+`window.faultline.viewer.t1 - window.faultline.viewer.t0`)
	if after > before/3.9 {
		t.Errorf("two zooms turned %v into %v", before, after)
	}
	raw := browsertest.Eval[string](t, ctx, key("n")+key("n")+`document.getElementById('raw').textContent`)
	if !bytes.Contains([]byte(raw), []byte(`"type":"invoke"`)) {
		t.Errorf("the chosen operation reads %q", raw)
	}
	const follow = `const links = [...document.querySelectorAll('a[href^="#op-"]')].filter((a, i, all) => a.hash !== all[i - 1]?.hash);
		const follow = async (a) => { await new Promise(done => { addEventListener('hashchange', () => setTimeout(done), {once: true}); a.click(); }); return document.getElementById('raw').textContent; };`
	unlinked := browsertest.Eval[int](t, ctx, `(async () => { `+follow+`
		let wrong = 0;
		for (const a of links) wrong += !(await follow(a)).includes('"index":' + a.textContent + ',');
		return wrong;
	})()`)
	if unlinked != 0 {
		t.Errorf("%d links of operations open something else", unlinked)
	}
	linked := browsertest.Eval[string](t, ctx, `(() => { `+follow+` return follow(links[0]); })()`)
	if !bytes.Contains([]byte(linked), []byte(`"process":1001`)) {
		t.Errorf("the link of an anomaly opens %q", linked)
	}
}

// TestReadableWithoutScriptAndOnPaper checks that verdict, anomalies and figures are visible
// without JavaScript, and that a printed page has all of them but no interactive elements.
func TestReadableWithoutScriptAndOnPaper(t *testing.T) {
	scope.Slow(t)
	ctx := browsertest.Start(t)
	f := synthetic.Folder(t, 1000, synthetic.StaleRead)
	if err := reports.Render(f); err != nil {
		t.Fatal(err)
	}
	browsertest.Call(t, ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	if err := chromedp.Do(ctx, chromedp.Navigate("file://"+filepath.Join(f.Path, rundir.IndexFile))); err != nil {
		t.Fatal(err)
	}
	const seen = `(() => {
		const shown = q => [...document.querySelectorAll(q)].some(e => e.checkVisibility() && e.getBoundingClientRect().height > 0);
		return [typeof window.faultline, ...['h1', '.lead', '.reading', '.drawing svg', '#faults table', '.plot', '.ladder', '#checks table', '#viewer', 'nav', 'noscript p'].map(shown)].join(' ');
	})()`
	if got, want := browsertest.Eval[string](t, ctx, seen), "undefined true true true true true true true false false true true"; got != want {
		t.Errorf("without script: got %s, want %s", got, want)
	}
	browsertest.Call(t, ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"}) // unfolds the checks
	if got, want := browsertest.Eval[string](t, ctx, seen), "undefined true true true true true true true true false false false"; got != want {
		t.Errorf("on paper: got %s, want %s", got, want)
	}
}
