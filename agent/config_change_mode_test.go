package agent

import (
	"errors"
	"testing"
	"testing/synctest"

	"roster/agent/daemon"
	"roster/agent/internal/decide"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheGateIsUsedWhereItCanRefuseClients(t *testing.T) {
	noGate := errors.New("nft is not installed")
	for _, c := range []struct {
		host string
		gate error
		want v1.ChangeMode
	}{
		{"10.0.0.11", nil, v1.ChangeMode_CHANGE_MODE_GATE},
		{"mail-1.example.test", nil, v1.ChangeMode_CHANGE_MODE_GATE},
		{"10.0.0.11", noGate, v1.ChangeMode_CHANGE_MODE_RESTART},
		{"127.0.0.1", nil, v1.ChangeMode_CHANGE_MODE_RESTART},
	} {
		at := []*filev1.EndpointConfig{{Host: c.host, Port: 143}}
		config := Config{Daemons: []*filev1.DaemonConfig{{
			Name: "mail", Driver: "process", Process: &filev1.ProcessConfig{Argv: []string{"mail"}},
			Services: []*filev1.ServiceConfig{{Name: "imap", Endpoints: at}, {Name: "pop3", Endpoints: at}},
		}}}
		modes, err := config.changeModes(func() error { return c.gate })
		if err != nil || modes["mail"].ChangeMode != c.want {
			t.Errorf("%s, %v: %v, %v; want %s", c.host, c.gate, modes, err, c.want)
		}
	}
}

// Members use the claims to plan a start. If the process must be replaced for it, the
// start counts as a restart.
func TestANewChangeModeIsSentToTheMembers(t *testing.T) {
	const gate, restart = v1.ChangeMode_CHANGE_MODE_GATE, v1.ChangeMode_CHANGE_MODE_RESTART
	partial, whole := decide.Daemon{Mode: gate, Seen: daemon.Observation{Partial: true}}.ChangeMode(), decide.Daemon{Mode: gate}.ChangeMode()
	if partial != restart || whole != gate {
		t.Errorf("a partial process changes by %s, a whole one by %s", partial, whole)
	}
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		claimedMode := func() v1.ChangeMode {
			hellos := m.receivedHellos()
			return hellos[len(hellos)-1].GetClaims().GetServices()[0].GetChangeMode()
		}
		r.agent.claimMode("imap", restart)
		r.waitFor("a restart is claimed", func() bool { return claimedMode() == restart })
		r.waitFor("the next look takes it back", func() bool { return claimedMode() == v1.ChangeMode_CHANGE_MODE_LIVE })
		if n := len(m.receivedHellos()); n != 3 {
			t.Errorf("%d sessions, want 3", n)
		}
	})
}

// An agent whose member knows no leader tries other members, and may keep its session.
func TestANewChangeModeIsStillSentAfterAHelloToAnotherMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.net.member(t, "127.0.0.1:1")
		r.net.member(t, "127.0.0.1:2")
		a, err := New(r.cfg)
		if err != nil {
			t.Fatal(err)
		}
		open := func(address string) *session {
			s, err := a.open(t.Context(), address)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		kept := open("127.0.0.1:1")
		defer kept.close()
		a.claimMode("imap", v1.ChangeMode_CHANGE_MODE_RESTART)
		open("127.0.0.1:2").close()

		next, err := kept.watch(t.Context(), t.Context())
		if next == nil {
			t.Fatalf("no new session has the claims: %v", err)
		}
		defer next.close()
		if got := next.claims.GetServices()[0].GetChangeMode(); got != v1.ChangeMode_CHANGE_MODE_RESTART {
			t.Errorf("the new session claims %s", got)
		}
	})
}
