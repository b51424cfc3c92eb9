package hosttool

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestAQuestionIsAskedAgainOnlyForAReason(t *testing.T) {
	for name, c := range map[string]struct {
		err      error
		timesOut bool
		after    time.Duration
		stamp    string
		want     int
	}{
		"nothing changed":        {after: time.Minute, want: 1},
		"a file changed":         {stamp: "new", want: 2},
		"the answer is old":      {after: keepFor, want: 2},
		"it has just failed":     {err: io.EOF, want: 1},
		"it failed earlier":      {err: io.EOF, after: keepErrorFor, want: 2},
		"the caller had no time": {err: io.EOF, timesOut: true, want: 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			table := NewAnswers[int]()
			_, _ = table.Get(ctx, "", "", func() (int, error) {
				if c.timesOut {
					cancel()
				}
				return 1, c.err
			})
			<-time.After(c.after)
			if got, _ := table.Get(t.Context(), c.stamp, "", func() (int, error) { return 2, nil }); got != c.want {
				t.Errorf("%s: got answer %d", name, got)
			}
		})
	}
}
