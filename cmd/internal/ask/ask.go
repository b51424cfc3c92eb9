// Package ask owns the confirmation question before a change. It must not know
// any command. A call blocks until there is an answer or its context ends.
package ask

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"roster/cmd/internal/terminal"
)

// ErrNoTerminal means that input is not a terminal, so no question can be
// asked.
var ErrNoTerminal = errors.New("there is no terminal to ask on")

// ErrDeclined means that the user answered no.
var ErrDeclined = errors.New("nothing was changed")

// longestAnswer is how many bytes of an answer are read.
const longestAnswer = 4 << 10

// Confirm asks a yes-or-no question on a terminal. Every answer except y and
// yes means no.
func Confirm(ctx context.Context, in io.Reader, out io.Writer, question string) error {
	line, err := Line(ctx, in, out, question+" [y/N]")
	if line = strings.ToLower(line); err == nil && line != "y" && line != "yes" {
		return ErrDeclined
	}
	return err
}

// ErrNoAnswer means that nobody answered a question in time.
var ErrNoAnswer = errors.New("nobody answered")

// LineWithin is like Line for a terminal that may be unattended. After ErrNoAnswer, the input
// must not be read again.
func LineWithin(ctx context.Context, in io.Reader, out io.Writer, question string, limit time.Duration) (string, error) {
	// A read in the background, as under timeout(1), must fail and not suspend the process.
	signal.Ignore(syscall.SIGTTIN)
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	line, err := Line(limited, in, out, fmt.Sprintf("%s (%s to answer, or press Enter for more time)", question, limit))
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoTerminal) {
		return "", ErrNoAnswer
	}
	return line, err
}

// Line asks a question on a terminal, and returns the answer without outer spaces. The end
// of the input is ErrDeclined.
func Line(ctx context.Context, in io.Reader, out io.Writer, question string) (string, error) {
	if !terminal.Is(in) {
		return "", ErrNoTerminal
	}
	if _, err := fmt.Fprintf(out, "%s ", question); err != nil {
		return "", fmt.Errorf("ask: %w", err)
	}
	answer := make(chan string, 1)
	// A read from a terminal cannot be cancelled. If ctx ends first, the
	// program ends soon, and this goroutine with it.
	go func() {
		line, _ := bufio.NewReader(io.LimitReader(in, longestAnswer)).ReadString('\n')
		answer <- line
	}()
	select {
	case <-ctx.Done():
		fmt.Fprintln(out)
		return "", ctx.Err()
	case line := <-answer:
		if line == "" {
			return "", ErrDeclined
		}
		return strings.TrimSpace(line), nil
	}
}
