package terminal

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"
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
	line, err := AskLine(ctx, in, out, question+" [y/N]")
	if line = strings.ToLower(line); err == nil && line != "y" && line != "yes" {
		return ErrDeclined
	}
	return err
}

// ErrNoAnswer means that nobody answered a question in time.
var ErrNoAnswer = errors.New("nobody answered")

// AskLineWithin is like Line for a terminal that may be unattended. After ErrNoAnswer, the input
// must not be read again.
func AskLineWithin(ctx context.Context, in io.Reader, out io.Writer, question string, limit time.Duration) (string, error) {
	// A read in the background, as under timeout(1), must fail and not suspend the process.
	signal.Ignore(syscall.SIGTTIN)
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	line, err := AskLine(limited, in, out, fmt.Sprintf("%s (%s to answer, or press Enter for more time)", question, limit))
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoTerminal) {
		return "", ErrNoAnswer
	}
	return line, err
}

// AskLine asks a question on a terminal, and returns the answer without outer spaces. The end
// of the input is ErrDeclined.
func AskLine(ctx context.Context, in io.Reader, out io.Writer, question string) (string, error) {
	if !Is(in) {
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

// PassphraseVariable is the environment variable with the passphrase, for scripts.
const PassphraseVariable = "ROSTER_PASSPHRASE"

// AskPassphrase returns the passphrase from the environment, or asks for it. If it is new,
// the user types it twice.
func AskPassphrase(ctx context.Context, in io.Reader, out io.Writer, isNew bool) (string, error) {
	first, err := AskSecret(ctx, in, out, "Passphrase: ", PassphraseVariable)
	if err != nil || !isNew {
		return first, err
	}
	again, err := AskSecret(ctx, in, out, "Once more: ", PassphraseVariable)
	if err == nil && again != first {
		err = errors.New("the two passphrases differ")
	}
	return first, err
}

// AskSecret returns the value of an environment variable, or else asks for it without an echo.
func AskSecret(ctx context.Context, in io.Reader, out io.Writer, prompt, variable string) (string, error) {
	if given := os.Getenv(variable); given != "" {
		return given, nil
	}
	file, ok := in.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return "", fmt.Errorf("%w\n  fix: set %s", ErrNoTerminal, variable)
	}
	fd := int(file.Fd())
	withEcho, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	fmt.Fprint(out, prompt)
	defer fmt.Fprintln(out)
	var text []byte
	read := make(chan error, 1)
	go func() { // as in Line
		var err error
		text, err = term.ReadPassword(fd)
		read <- err
	}()
	select {
	case <-ctx.Done():
		return "", errors.Join(ctx.Err(), term.Restore(fd, withEcho))
	case err := <-read:
		return string(text), err
	}
}
