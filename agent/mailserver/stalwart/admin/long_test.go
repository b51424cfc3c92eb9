package admin

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestALongCallLastsWhileReadsAreAnswered(t *testing.T) {
	reload := func(ctx context.Context, c Client) error {
		select {
		case <-time.After(4 * AnswerWithin):
			return nil
		case <-time.After(c.client(false).Timeout):
			return context.DeadlineExceeded
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	for name, c := range map[string]struct{ read, want error }{
		"a far store":     {nil, nil},
		"a refused login": {ErrRefused, nil},
		"a silent store":  {os.ErrDeadlineExceeded, os.ErrDeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			read := func(context.Context, Client) error { return c.read }
			if err := New("", "").Long(t.Context(), reload, read); !errors.Is(err, c.want) {
				t.Errorf("%s: %v, want %v", name, err, c.want)
			}
		})
	}
}
