package agent

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
)

func TestAServiceIsNotReadyWhileItsGateCloses(t *testing.T) {
	for name, c := range map[string]struct {
		cause func(*checkedHost)
		want  standing
	}{
		"it awaits its first check": {
			func(h *checkedHost) { h.restart(func() { h.checks("imap", errHangs); h.driver.pid.Add(1) }) },
			standing{state: isStarting},
		},
		"it is sick": {
			func(h *checkedHost) { h.checks("imap", check.ErrUnhealthy); h.refuse(false) },
			standing{state: isServing, sick: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newCheckedHost(t, "imap")
				h.serve("imap")
				var begun atomic.Bool
				slow, finish := context.WithCancel(t.Context())
				defer finish()
				h.with(func() { h.beforeGate = func() { begun.Store(true); <-slow.Done() } })
				c.cause(h)
				h.waitFor("the gate begins to close", begun.Load)
				h.becomes("imap", c.want)
				h.checks("imap", nil)
				h.stays("imap", time.Minute, c.want)
				finish()
				h.becomes("imap", isReadyNow)
			})
		})
	}
}
