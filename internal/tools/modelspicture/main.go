// Modelspicture photographs the top of a comparison's page for the README. It needs Chromium.
//
//	go run ./internal/tools/modelspicture PAGE PICTURE
//
// It refuses a page on which something was not tested, as after runs on a busy machine.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/chromedp/chromedp"
)

const (
	// readmeWidth is the width in which GitHub shows a README. The page is laid out for it, so its text is not shrunk.
	readmeWidth = 830
	// density keeps the text sharp on screens with a high resolution.
	density = 2
	// timeLimit includes the start of the browser.
	timeLimit = 2 * time.Minute
)

// prepare removes what follows the lattice, and returns the height of the rest. It returns 0 if a cell says
// "not tested".
const prepare = `(() => {
	if (document.querySelector('.summary .untested')) return 0;
	document.querySelectorAll('.costs-chart, .pair ~ section, details, header p a').forEach(e => e.remove());
	return Math.ceil(document.querySelector('.models').getBoundingClientRect().bottom);
})()`

func main() {
	err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "modelspicture:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("expected two arguments: the page of a comparison, and the PNG file to write")
	}
	page, err := filepath.Abs(args[0])
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeLimit)
	defer cancel()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.DisableGPU)
	ctx, stopBrowser := chromedp.NewExecAllocator(ctx, options...)
	defer stopBrowser()
	ctx, closeTab := chromedp.NewContext(ctx)
	defer closeTab()
	picture, err := photograph(ctx, page)
	if err != nil {
		return fmt.Errorf("%s: %w", page, err)
	}
	return os.WriteFile(args[1], picture, 0o644) //nolint:gosec // a file of the repository
}

func photograph(ctx context.Context, page string) ([]byte, error) {
	address := url.URL{Scheme: "file", Path: page}
	err := chromedp.Do(ctx, chromedp.EmulateViewport(readmeWidth, readmeWidth), chromedp.Navigate(address.String()))
	if err != nil {
		return nil, err
	}
	height, err := chromedp.Run(ctx, chromedp.Evaluate[int64](prepare))
	if err != nil {
		return nil, err
	}
	if height == 0 {
		return nil, errors.New("some configuration was not tested; run the suite again on an idle machine")
	}
	err = chromedp.Do(ctx, chromedp.EmulateViewport(readmeWidth, height, chromedp.EmulateScale(density)))
	if err != nil {
		return nil, err
	}
	return chromedp.Run(ctx, chromedp.CaptureScreenshot())
}
