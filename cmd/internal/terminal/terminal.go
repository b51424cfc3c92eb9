// Package terminal deals with the person at a terminal: its size, its colours, questions before a change,
// passphrases, and the key that quits. It must not know any command or message.
package terminal

import (
	"os"

	"golang.org/x/term"
)

// Is reports whether a stream is a terminal.
func Is(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Size returns a terminal's size in columns and lines, or 80 and 24 if it is
// unknown.
func Size(stream any) (columns, lines int) {
	if file, ok := stream.(*os.File); ok {
		if columns, lines, err := term.GetSize(int(file.Fd())); err == nil && columns > 0 && lines > 0 {
			return columns, lines
		}
	}
	return 80, 24
}

// Limits returns the size of a terminal. For files and pipes, it returns 0.
func Limits(stream any) (columns, lines int) {
	if !Is(stream) {
		return 0, 0
	}
	return Size(stream)
}
