package stalwart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// logInOften begins 20 IMAP sessions a second. stop returns when those that failed began.
func logInOften(t *testing.T) (stop func() []time.Time) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	failed := make([][]time.Time, 4)
	for i, user := range []string{ann, ben, cem, dora} {
		running.Go(func() {
			for every := time.NewTicker(time.Second / 5); ctx.Err() == nil; {
				if began := <-every.C; useIMAP(user) != nil {
					failed[i] = append(failed[i], began)
				}
			}
		})
	}
	return func() []time.Time {
		cancel()
		running.Wait()
		return slices.Concat(failed...)
	}
}

func TestASickNodeGetsNoClientsUnlessAllAreSick(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	var users []string
	for i := range 6 {
		users = append(users, fmt.Sprintf("idler%d@example.test", i))
	}
	s, _ := scenario{nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", users: users}.start(t)
	if s == nil {
		return
	}
	first, sick, third := s.like[0].GetId(), s.like[1].GetId(), s.like[2].GetId()
	idle := newIdlers(t, s.proxy)
	idle.join(users...)
	sessionsOn := func(node string) (n int) {
		idle.mu.Lock()
		defer idle.mu.Unlock()
		for _, on := range idle.open {
			if on == node {
				n++
			}
		}
		return n
	}
	if sessionsOn(sick) == 0 {
		t.Fatalf("%s has no session", sick)
	}

	stop := logInOften(t)
	fix, began := s.cutDatabase(2), time.Now()
	cluster.Until(t, bound, "the sick node refuses clients", func() error {
		if err := dial(s.Hosts[sick], 143); !errors.Is(err, syscall.ECONNREFUSED) {
			return fmt.Errorf("a client gets %v", err) //nolint:errorlint // it may be nil
		}
		return nil
	})
	t.Logf("the sick node refused clients after %v", time.Since(began).Round(time.Second/10))
	s.proxy.Await("imap", first, third)
	if failed := stop(); len(failed) > 0 {
		t.Logf("%d operations failed; the last began %v after the fault", len(failed), slices.MaxFunc(failed, time.Time.Compare).Sub(began).Round(time.Second/10))
	}
	for range 20 {
		if err := useIMAP(ann); err != nil {
			t.Errorf("an operation failed: %v", err)
		}
	}
	s.Until(bound, "status names the node", func(status *cluster.Status) error {
		if !status.Sentences.Include(reasons.GetsNoClients) || status.State == "ok" {
			return fmt.Errorf("the state is %s", status.State)
		}
		return nil
	})
	cluster.Until(t, bound, "its sessions move", func() error {
		if n := sessionsOn(first) + sessionsOn(third); n != len(users) {
			return fmt.Errorf("%d are on other nodes", n)
		}
		return nil
	})
	t.Logf("its sessions were on other nodes after %v", time.Since(began).Round(time.Second/10))
	fix()
	s.proxy.Await("imap", first, sick, third)
	for _, ended := range idle.endings() {
		if ended.node != sick {
			t.Errorf("a session on %s ended", ended.node)
		}
	}

	for i := range 3 {
		t.Cleanup(s.cutDatabase(i + 1))
	}
	s.Until(bound, "all checks fail, and no node refuses clients", func(status *cluster.Status) error {
		if ready := status.Services["imap"].Ready; ready > 0 || status.Sentences.Include(reasons.GetsNoClients) {
			return fmt.Errorf("%d nodes are ready, or one refuses clients", ready)
		}
		return nil
	})
	s.proxy.Await("imap", first, sick, third)
	if ended := idle.endings(); len(ended) > 0 {
		t.Errorf("sessions ended although all nodes are sick: %v", ended)
	}
}
