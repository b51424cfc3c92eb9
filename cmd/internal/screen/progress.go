package screen

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
	"roster/proto/duration"
)

// Progress shows what a slow command does, and for how long it has done so. A terminal gets
// one line, which changes in place and is removed at the end. A file or pipe gets a line after
// one second, and then one every ten seconds. A fast command shows nothing.
type Progress struct {
	text       atomic.Pointer[string]
	stop, done chan struct{}
}

// StartProgress begins to show a text. The caller must call Close before it writes to out.
func StartProgress(out io.Writer, text string) *Progress {
	return startProgress(out, terminal.Is(out), text)
}

func startProgress(out io.Writer, inPlace bool, text string) *Progress {
	p := &Progress{stop: make(chan struct{}), done: make(chan struct{})}
	p.Set(text)
	go p.show(out, inPlace)
	return p
}

// Set replaces the text. Any goroutine may call it.
func (p *Progress) Set(text string) { p.text.Store(&text) }

// Close ends the output, and waits for that.
func (p *Progress) Close() {
	close(p.stop)
	<-p.done
}

func (p *Progress) show(out io.Writer, inPlace bool) {
	defer close(p.done)
	const eraseLine = "\r\x1b[K"
	wait, every, before, after := time.Second, 10*time.Second, "", "\n"
	if inPlace {
		wait, every, before, after = 100*time.Millisecond, 100*time.Millisecond, eraseLine, ""
	}
	began, erase := time.Now(), ""
	for {
		select {
		case <-time.After(wait):
			line := fmt.Sprintf("%s (%s)", *p.text.Load(), duration.Text(time.Since(began).Truncate(time.Second)))
			if columns, _ := terminal.Limits(out); columns > 0 {
				line = table.Cut(line, columns) // only one line can be erased
			}
			fmt.Fprint(out, before+line+after)
			wait, erase = every, before
		case <-p.stop:
			fmt.Fprint(out, erase)
			return
		}
	}
}
