package stalwart

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func TestStalwartHasFiguresWithEveryDriver(t *testing.T) {
	require.Slow(t)
	for name, drivers := range map[string][]string{"own": nil, "foreign": {"exec", "external"}} {
		t.Run(name, func(t *testing.T) {
			users := []string{"idler1@example.test", "idler2@example.test", "idler3@example.test"}
			s, _ := scenario{nodes: 2, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", users: users, drivers: drivers}.start(t)
			if s == nil {
				return
			}
			began := time.Now()
			s.UntilLoad(bound, "idle nodes have no clients", func(l *cluster.Load) (err error) {
				if time.Since(began) < 15*time.Second {
					return errors.New("the figures may be from before HAProxy's checks")
				}
				for service := range ports {
					err = errors.Join(err, l.Within(service, "sessions", 0, 0), l.Within(service, "connections", 0, 0), l.Within(service, "cpu", 0, 200))
				}
				return errors.Join(err, l.Within("smtp-outbound", "queue", 0, 0), l.Within("smtp-outbound", "sessions", 0, 0))
			})
			newIdlers(t, s.proxy).join(users...)
			s.UntilLoad(bound, "sessions count", func(l *cluster.Load) error { return l.Within("imap", "sessions", 3, 3) })
			defer repeat(t, time.Second/20, readGreeting)()
			// Each node gets one equal request a second, which is the pace of a health check.
			defer repeat(t, time.Second/2, func() { _ = useHTTP(http.MethodGet, "jmap", cem, http.StatusOK) })()
			began = time.Now()
			s.UntilLoad(bound, "connections count", func(l *cluster.Load) error {
				if time.Since(began) < 15*time.Second {
					return errors.New("the figures may be from before the requests were repeated")
				}
				return errors.Join(l.Within("jmap", "connections", 1, 2.5), l.Within("imap", "connections", 8, 21), l.Within("imap", "cpu", 0.01, 200))
			})
			t.Log(s.CLI("top").OK(t).Stdout)
		})
	}
}

// readGreeting reads the greeting of IMAP. A login would be much slower.
func readGreeting() { _ = mailProgram.ReadGreeting(front("imap")) }

// repeat calls do at a steady pace, until stop is called.
func repeat(t *testing.T, pace time.Duration, do func()) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for every := time.Tick(pace); ctx.Err() == nil; <-every {
			do()
		}
	})
	return func() { cancel(); running.Wait() }
}
