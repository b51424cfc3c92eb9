package ask

import (
	"errors"
	"io"
	"testing"
	"time"

	"roster/internal/testpty"
)

func TestAQuestionOnAnUnattendedTerminalEnds(t *testing.T) {
	for name, c := range map[string]struct {
		typed, answer string
		limit         time.Duration
		err           error
	}{
		"an answer":        {"local\n", "local", time.Hour, nil},
		"only Enter":       {"\n", "", time.Hour, nil},
		"the end of input": {"\x04", "", time.Hour, ErrNoAnswer},
		"silence":          {"", "", time.Millisecond, ErrNoAnswer},
	} {
		answer, err := LineWithin(t.Context(), testpty.With(t, c.typed), io.Discard, "Where?", c.limit)
		if answer != c.answer || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v", name, answer, err)
		}
	}
}
