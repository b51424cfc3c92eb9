package terminal

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"roster/integration/rig/testpty"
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
		answer, err := AskLineWithin(t.Context(), testpty.With(t, c.typed), io.Discard, "Where?", c.limit)
		if answer != c.answer || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v", name, answer, err)
		}
	}
}

func TestAnInterruptEndsTheQuestionForASecret(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	if secret, err := AskSecret(ctx, testpty.With(t, " a b \n"), io.Discard, "?", "UNSET"); secret != " a b " || err != nil {
		t.Errorf("%q, %v", secret, err)
	}
	interrupt()
	if _, err := AskSecret(ctx, testpty.With(t, ""), io.Discard, "?", "UNSET"); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
