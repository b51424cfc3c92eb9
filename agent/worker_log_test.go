package agent

import (
	"context"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/proto/pause"
)

// stalledDaemon calls stall before each call of its driver.
type stalledDaemon struct {
	daemon.Driver
	stall func(ctx context.Context, phase string) error
}

func (d stalledDaemon) Observe(ctx context.Context) (daemon.Observation, error) {
	if err := d.stall(ctx, "observe"); err != nil {
		return daemon.Observation{}, err
	}
	return d.Driver.Observe(ctx)
}

func (d stalledDaemon) Set(ctx context.Context, want daemon.Set) error {
	if err := d.stall(ctx, "change"); err != nil {
		return err
	}
	return d.Driver.Set(ctx, want)
}

// logValues makes the agent's warnings go to the test. It returns their values for a key.
func (r *fixture) logValues(key string) func() []any {
	var mu sync.Mutex
	var values []any
	keep := func(_ []string, a slog.Attr) slog.Attr {
		mu.Lock()
		defer mu.Unlock()
		if a.Key == key {
			values = append(values, a.Value.Any())
		}
		return a
	}
	r.cfg.Logger = slog.New(slog.NewTextHandler(r.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: keep}))
	return func() []any {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(values)
	}
}

func TestTheLogSaysOnceWhyAStopDoesNotEnd(t *testing.T) {
	for _, c := range []struct {
		name, phase string
		err         error
		key         string
		want        any
	}{
		{"a slow observation", "observe", nil, "phase", "observe"},
		{"a slow change", "change", nil, "phase", "change"},
		{"a failed observation", "observe", fs.ErrPermission, "error", fs.ErrPermission},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newFixture(t, "imap")
				r.cfg.Members = r.cfg.Members[:1]
				logged := r.logValues(c.key)
				from, until := time.Now().Add(time.Minute), time.Now().Add(3*time.Minute)
				r.cfg.Drivers["imap"] = stalledDaemon{r.cfg.Drivers["imap"], func(ctx context.Context, phase string) error {
					if now := time.Now(); phase != c.phase || now.Before(from) || now.After(until) {
						return nil
					}
					if c.err == nil {
						pause.For(ctx, time.Until(until))
					}
					return c.err
				}}
				m := r.net.member(t, r.cfg.Members[0])
				m.sendSet(set(7, "imap", serving))
				r.start()
				advance(time.Until(from))
				m.sendSet(set(8))
				r.waitFor("imap has stopped", r.hasState("imap", isStopped))
				if got := logged(); !slices.Equal(got, []any{c.want}) {
					t.Errorf("the warnings have %s=%v, want only %v", c.key, got, c.want)
				}
			})
		})
	}
}
