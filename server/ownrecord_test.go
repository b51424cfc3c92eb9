package server

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"roster/integration/rig/loopback"
)

func TestAMemberKeepsItsHostName(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ own, listens, want string }{
		{"10.0.0.1:7401", "10.0.0.2:7401", "10.0.0.2:7401"},
		{"[2001:db8::1]:7401", "[::]:7401", "[::]:7401"},
		{"m1.example.net:7401", "10.0.0.2:7401", "m1.example.net:7401"},
		{"m1.example.net:7401", "[::]:8401", "m1.example.net:8401"},
		{"m1.example.net:7401", "", ""},
	} {
		if got := candidateAddresses(c.own, c.listens); !slices.Equal(got, []string{c.own, c.want}) {
			t.Errorf("%s that listens at %s is looked for at %q", c.own, c.listens, got)
		}
	}
}

// logBuffer records what was written to a log.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (w *logBuffer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(p)
}

func (w *logBuffer) count(part string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.text.String(), part)
}

func TestAMemberAtAnotherMembersAddressSaysSoOnce(t *testing.T) {
	t.Parallel() // it mostly waits
	g := startGroup(t, 3, nil)
	dead := g.follower()
	g.end(dead)
	moved := g.follower()
	g.end(moved)
	moved.address = dead.address
	var log logBuffer
	g.startAs(moved, Config{Address: moved.address, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	const text = "remove that member first"
	g.until("the log says what to do", func() bool { return log.count(text) > 0 })
	dead.address = loopback.FreeAddress(t)
	g.startAs(dead, Config{Address: dead.address})
	leader := g.leader()
	g.until("its address is recorded", func() bool {
		at, _ := recorded(g, leader, moved)
		return at.GetAddress() == moved.address
	})
	if n := log.count(text); n != 1 {
		t.Errorf("the log says it %d times", n)
	}
}
