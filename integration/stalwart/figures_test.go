package stalwart

import (
	"errors"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/require"
	v1 "roster/proto/roster/v1"
)

func TestStalwartHasFiguresWithEveryDriver(t *testing.T) {
	require.Slow(t)
	for name, drivers := range map[string][]string{"own": nil, "foreign": {"exec", "external"}} {
		t.Run(name, func(t *testing.T) {
			users := []string{"idler1@example.test", "idler2@example.test", "idler3@example.test"}
			s, _ := scenario{nodes: 2, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: "0.16", users: users, proxied: drivers == nil, drivers: drivers}.start(t)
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
			defer logInOften(t)()
			s.UntilLoad(bound, "connections count", func(l *cluster.Load) error {
				return errors.Join(l.Within("imap", "connections", 1, 22), l.Within("imap", "cpu", 0.01, 200))
			})
			t.Log(s.CLI("top").OK(t).Stdout)
		})
	}
}
