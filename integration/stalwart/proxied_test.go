package stalwart

import (
	"fmt"
	"testing"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	v1 "roster/proto/roster/v1"
)

// logIn logs in from a host through HAProxy. greeted is false if Stalwart has banned the host.
func logIn(host *netns.Host, user, password string) (greeted bool, err error) {
	c, err := testmail.Dialer{Connect: host.Dial, Patience: patience}.IMAP(front("imap"))
	if err != nil {
		return false, err
	}
	defer func() { _ = c.Close() }()
	return true, c.Login(user, password)
}

// Stalwart trusts only the balancer, as in the guide. So the agents' probes must send no header.
func TestBadLoginsThroughHAProxyBanOnlyTheirClient(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s, _ := scenario{nodes: 2, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", proxied: true}.start(t)
	if s == nil {
		return
	}
	guesser, other := s.Network.Host(), s.Network.Host()
	for tries := 0; ; tries++ {
		greeted, err := logIn(guesser, fmt.Sprintf("guess-%d@example.test", tries), "wrong")
		if !greeted && tries >= 40 {
			t.Logf("banned after %d bad logins", tries)
			break
		}
		if err == nil || !greeted || tries > 250 { // Stalwart counts 100 in each day
			t.Fatalf("bad login %d: greeted %v, %v", tries, greeted, err)
		}
	}
	for range 4 { // both nodes
		if _, err := logIn(other, ann, password); err != nil {
			t.Errorf("another client: %v", err)
		}
		if greeted, _ := logIn(guesser, ann, password); greeted {
			t.Error("the banned client was greeted")
		}
	}
	if status := s.settle("unified"); status.State != "ok" {
		t.Errorf("the state is %s: %s", status.State, status.Sentences)
	}
}
