package members

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/testmail"
)

const (
	dialEvery = 100 * time.Millisecond
	// dialWithin is much longer than a server on this machine needs.
	dialWithin = 20 * time.Second
)

// prober dials endpoints all the time. Each dial must succeed.
type prober struct {
	t    *testing.T
	stop chan struct{}
	done sync.WaitGroup

	mu     sync.Mutex
	dials  int
	failed []string
}

// dialAll dials every endpoint that a status lists as ready, except those of some
// nodes. It continues until halt is called.
func dialAll(t *testing.T, status *cluster.Status, but ...string) *prober {
	t.Helper()
	o := &prober{t: t, stop: make(chan struct{})}
	for _, e := range status.Listed {
		if slices.Contains(but, e.Node) {
			continue
		}
		if e.State != "ready" {
			t.Fatalf("%s of %s is %s", e.Service, e.Node, e.State)
		}
		o.done.Go(func() {
			tick := time.NewTicker(dialEvery)
			defer tick.Stop()
			for {
				err := dial(e.Service, e.Address())
				o.mu.Lock()
				o.dials++
				if err != nil {
					o.failed = append(o.failed, fmt.Sprintf("%s of %s at %s: %v", e.Service, e.Node, time.Now().Format("15:04:05.000"), err))
				}
				o.mu.Unlock()
				select {
				case <-o.stop:
					return
				case <-tick.C:
				}
			}
		})
	}
	t.Cleanup(o.halt)
	return o
}

// dial connects, and reads the greeting if the protocol has one.
func dial(service, address string) error {
	dialer := testmail.Dialer{Patience: dialWithin}
	if service == "imap" || service == "smtp-inbound" {
		return dialer.ReadGreeting(address)
	}
	conn, err := dialer.Open(address)
	if err != nil {
		return err
	}
	return conn.Close()
}

func (o *prober) halt() {
	select {
	case <-o.stop:
	default:
		close(o.stop)
	}
	o.done.Wait()
}

// neverFailed stops dialling, and fails the test unless each dial succeeded.
func (o *prober) neverFailed(what string) {
	o.t.Helper()
	o.halt()
	if len(o.failed) > 0 {
		o.t.Errorf("%s: %d of %d dials failed:\n%s", what, len(o.failed), o.dials, strings.Join(o.failed[:min(10, len(o.failed))], "\n"))
	}
	o.t.Logf("%s: %d dials from outside, %d failed", what, o.dials, len(o.failed))
}
