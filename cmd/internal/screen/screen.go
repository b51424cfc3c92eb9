// Package screen draws the live state of a cluster: a table of nodes and
// services on a terminal, or one line per change if the output is not a
// terminal. It knows the API's messages, and must not know any connection: its
// caller reads the status and the events. Begin reading at Screen.Draw. Only
// one goroutine may use a Screen. Progress shows one line for a slow command.
package screen

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Screen draws frames. Each one replaces the last.
type Screen struct {
	out      io.Writer
	paint    terminal.Paint
	terminal bool
	drawn    int
	log      changeLog
	last     *v1.Status
	hidden   bool
}

// New returns a Screen that writes to out. It writes nothing before the first
// Draw.
func New(out io.Writer) *Screen {
	return &Screen{out: out, paint: terminal.PaintFor(out), terminal: terminal.Is(out)}
}

// InPlace reports whether each frame replaces the last one. Otherwise, only
// changes are printed, as lines.
func (s *Screen) InPlace() bool { return s.terminal }

// Draw shows a frame. If the frame has no status, Draw shows the last one
// again.
func (s *Screen) Draw(frame Frame) error {
	// If the status could not be read, an old one is still useful.
	frame.Status = cmp.Or(frame.Status, s.last)
	s.last = frame.Status
	if !s.terminal {
		return s.write(s.log.orReminder(s.log.lines(frame), frame, time.Now()))
	}
	return s.replace(Render(frame, s.size(), s.paint))
}

// Show replaces the last frame with a text, cut to the size of the terminal.
func (s *Screen) Show(text string) error {
	lines, size := strings.Split(strings.TrimSuffix(text, "\n"), "\n"), s.size()
	lines = lines[:min(len(lines), max(1, size.Lines-1))]
	return s.replace(slice.Map(lines, func(line string) string { return table.Cut(line, size.Columns) }))
}

func (s *Screen) replace(lines []string) error {
	var out strings.Builder
	if !s.hidden {
		out.WriteString(hideCursor)
		s.hidden = true
	}
	// With these sequences, terminals show the whole frame at once. Terminals
	// that do not support them ignore them.
	out.WriteString(beginUpdate)
	if s.drawn > 0 { // the cursor moves to the beginning of the last frame
		out.WriteByte('\r')
	}
	if s.drawn > 1 {
		fmt.Fprintf(&out, "\x1b[%dA", s.drawn-1)
	}
	for i, line := range lines {
		if i > 0 {
			out.WriteString("\r\n")
		}
		out.WriteString(line + clearLine)
	}
	out.WriteString(clearBelow + endUpdate)
	s.drawn = len(lines)
	return s.write(out.String())
}

// Close keeps the last frame on the screen and puts the cursor below it.
func (s *Screen) Close() error {
	if !s.hidden {
		return nil
	}
	s.hidden, s.drawn = false, 0
	return s.write("\r\n" + showCursor)
}

func (s *Screen) write(text string) error {
	if text == "" {
		return nil
	}
	if _, err := io.WriteString(s.out, text); err != nil {
		return fmt.Errorf("draw the screen: %w", err)
	}
	return nil
}

func (s *Screen) size() Size {
	columns, lines := terminal.Size(s.out)
	return Size{Columns: columns, Lines: lines}
}

const (
	hideCursor  = "\x1b[?25l"
	showCursor  = "\x1b[?25h"
	beginUpdate = "\x1b[?2026h"
	endUpdate   = "\x1b[?2026l"
	clearLine   = "\x1b[K"
	clearBelow  = "\x1b[J"
)
