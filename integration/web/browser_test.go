package web

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"roster/integration/rig/await"
)

// browser is one tab of a new Chromium.
type browser struct {
	t   *testing.T
	ctx context.Context
}

func openBrowser(t *testing.T) *browser {
	t.Helper()
	options := chromedp.DefaultExecAllocatorOptions[:]
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium refuses to run as root with a sandbox
	}
	allocator, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	return &browser{t, ctx}
}

func (b *browser) open(url string) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, chromedp.Navigate(url)); err != nil {
		b.t.Fatal(err)
	}
}

// shows waits until the page has a text in the element that a selector names.
func (b *browser) shows(selector, text string) {
	b.t.Helper()
	b.untilValue("document.querySelector(`"+selector+"`)?.textContent ?? ''", text)
}

// untilValue waits until the value of a script in the page contains a text.
func (b *browser) untilValue(script, text string) {
	b.t.Helper()
	b.untilValueWithin(time.Minute, script, text)
}

func (b *browser) untilValueWithin(bound time.Duration, script, text string) {
	b.t.Helper()
	value := chromedp.Evaluate[string](script)
	var last string
	await.Within(b.t, bound, 50*time.Millisecond, script+" gives "+text, func() error {
		have, err := chromedp.Run(b.ctx, value)
		if err == nil && !strings.Contains(have, text) {
			err = errOther(have)
		}
		last = have
		return err
	})
	b.t.Logf("%s: %.200s", script, last)
}

// value returns the value of a script in the page.
func (b *browser) value(script string) string {
	b.t.Helper()
	have, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](script))
	if err != nil {
		b.t.Fatal(err)
	}
	return have
}

// press presses a key of package kb.
func (b *browser) press(key string) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, chromedp.KeyEvent(key)); err != nil {
		b.t.Fatal(err)
	}
}

// run runs a script in the page.
func (b *browser) run(script string) {
	b.t.Helper()
	if _, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](script+"; ''")); err != nil {
		b.t.Fatal(err)
	}
}

// errOther is the text that the page shows instead.
type errOther string

func (e errOther) Error() string { return "it shows " + string(e) }

// resize sets the width of the page, in pixels.
func (b *browser) resize(width int64) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, chromedp.EmulateViewport(width, 800)); err != nil {
		b.t.Fatal(err)
	}
}

// click waits until an element is enabled and not covered, and clicks it with the mouse.
func (b *browser) click(selector string) {
	b.t.Helper()
	middle := chromedp.Evaluate[[]float64]("{ const e = document.querySelector(`" + selector + "`); e?.scrollIntoView({block: 'center'}); " +
		"const r = e?.getBoundingClientRect(), at = r ? [r.x + r.width / 2, r.y + r.height / 2] : [0, 0]; " +
		"e && !e.disabled && e.contains(document.elementFromPoint(...at)) ? at : [] }")
	await.Within(b.t, time.Minute, 50*time.Millisecond, "click "+selector, func() error {
		// The page may move while the click is on its way. So it counts only if the element got it.
		b.run("window.hit = ''; addEventListener('click', (event) => { if (event.target.closest(`" + selector + "`)) window.hit = 'hit'; else { event.preventDefault(); event.stopPropagation(); } }, {capture: true, once: true, signal: (window.aim?.abort(), window.aim = new AbortController()).signal})")
		at, err := chromedp.Run(b.ctx, middle)
		if err == nil && len(at) == 2 {
			err = chromedp.Do(b.ctx, chromedp.MouseClickXY(at[0], at[1]))
		}
		if err == nil && b.value("window.hit") == "" {
			err = errOther("no such element to click")
		}
		return err
	})
}

// photograph saves the page as NAME.png, if ROSTER_TEST_PICTURES names a folder.
func (b *browser) photograph(name string) {
	b.t.Helper()
	if dir := os.Getenv("ROSTER_TEST_PICTURES"); dir != "" {
		picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
		if err = errors.Join(err, os.WriteFile(filepath.Join(dir, name+".png"), picture, 0o600)); err != nil {
			b.t.Fatal(err)
		}
	}
}
