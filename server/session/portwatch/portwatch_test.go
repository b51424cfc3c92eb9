package portwatch

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/peer"

	"roster/fsm"
	"roster/integration/rig/fixture"
	v1 "roster/proto/roster/v1"
)

// watched is a watcher with one node that serves IMAP.
type watched struct {
	*Watcher
	session context.Context
	answer  atomic.Int64
	knocks  atomic.Int64
}

func watch(t *testing.T, schema uint32) *watched {
	log := fixture.NewWithSchema(t, schema)
	log.Register("n", "imap")
	log.Apply("name: mail\npools: [{name: all, services: [imap], all: true}]\n")
	log.Move("n", v1.Action_ACTION_START, "all", "test", "imap")
	log.Obey("n")
	w := &watched{Watcher: New(log.Machine.State, nil)}
	w.session = peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 4000}, LocalAddr: &localAddr{}})
	connOf(w.session).hungUp.Store(true)
	w.answer.Store(int64(accepts))
	w.knock = func(context.Context, netip.AddrPort) answer { w.knocks.Add(1); return answer(w.answer.Load()) }
	go func() { _ = w.Run(t.Context()) }()
	return w
}

func TestAPortGetsFewConnectionsHoweverOftenItsAgentRestarts(t *testing.T) {
	for schema, want := range map[uint32]int64{1: 0, 2: 2 * (1 + mostTests)} {
		synctest.Test(t, func(t *testing.T) {
			w := watch(t, schema)
			for end := time.Now().Add(2 * period); time.Now().Before(end); time.Sleep(5 * time.Second) {
				w.Heard(w.session, "n")
				w.Ended(w.session, "n", func() bool { return false })
			}
			if w.knocks.Load() != want || len(w.Closed()) > 0 {
				t.Errorf("schema %d: %d connections in two periods, %d results", schema, w.knocks.Load(), len(w.Closed()))
			}
		})
	}
}

func TestOnlyARefusalAfterAHangUpOfAReachableNodeCounts(t *testing.T) {
	for name, c := range map[string]struct {
		before, after answer
		reset, back   bool
		want          int
	}{
		"both ended":    {before: accepts, after: refuses, want: 1},
		"no answer":     {before: accepts, after: unclear},
		"never reached": {before: refuses, after: refuses},
		"reset":         {before: accepts, after: refuses, reset: true},
		"back":          {before: accepts, after: refuses, back: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := watch(t, fsm.Schema)
			w.answer.Store(int64(c.before))
			w.Heard(w.session, "n")
			synctest.Wait()
			w.answer.Store(int64(c.after))
			connOf(w.session).hungUp.Store(!c.reset)
			w.Ended(w.session, "n", func() bool { return c.back })
			time.Sleep(2 * returnWithin)
			if len(w.Closed()) != c.want {
				t.Errorf("%s: %d results", name, len(w.Closed()))
			}
		})
	}
}

func TestMembersConnectOnlyToTheAgentsOwnAddress(t *testing.T) {
	for _, c := range []struct {
		agent, host string
		want        bool
	}{
		{"192.0.2.1", "192.0.2.1", true}, {"192.0.2.1", "192.0.2.2", false}, {"192.0.2.1", "127.0.0.1", false}, {"192.0.2.1", "0.0.0.0", false},
		{"2001:db8::1", "2001:db8::1", true}, {"127.0.0.1", "127.0.1.1", true}, {"127.0.0.1", "192.0.2.1", false}, {"127.0.0.1", "mail.invalid", false},
	} {
		if at, own := ownPort(t.Context(), []*v1.Endpoint{{Host: c.host, Port: 143}}, netip.MustParseAddr(c.agent)); own != c.want {
			t.Errorf("%+v: %v", c, at)
		}
	}
}
