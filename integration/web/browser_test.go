package web

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"roster/integration/await"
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
	value := chromedp.Evaluate[string](script)
	var last string
	await.Within(b.t, time.Minute, 50*time.Millisecond, script+" gives "+text, func() error {
		have, err := chromedp.Run(b.ctx, value)
		if err == nil && !strings.Contains(have, text) {
			err = errOther(have)
		}
		last = have
		return err
	})
	b.t.Logf("%s: %s", script, last)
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
