package platform

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

func TestAShortStallOfDovecotEndsNoSessionAndAHangEndsAll(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	host := p.Hosts[0]
	session := p.sessionOn(p.Balancer, netns.Hub, host)
	for range 2 { // together they are longer than down_after
		thaw := platform.Hangs("dovecot")(host)
		time.Sleep(8 * time.Second) // the length of the stall
		thaw()
		p.Balancer.Await("imap", p.Names()...)
		p.Must(session.Do("NOOP"))
	}

	defer platform.Hangs("dovecot")(host)()
	began := time.Now()
	p.Must(session.SetDeadline(began.Add(platform.Bound)))
	if _, err := io.Copy(io.Discard, session); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a session of the hung Dovecot stays: %v", err)
	}
	t.Logf("the session ended after %v", time.Since(began).Round(time.Second/10))
}

func TestHAProxyDoesNotKeepTheTemporaryWeightOfADeadAgent(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	host := p.Hosts[0]
	awaitWeight := func(what string, least, most int) {
		cluster.Until(t, platform.Bound, what, func() error {
			if weight := p.Balancer.Weight("imap", host.Name); weight < least || weight > most {
				return fmt.Errorf("it is %d", weight)
			}
			return nil
		})
	}
	thaw := platform.Hangs("dovecot")(host)
	// HAProxy's own check may be quicker than the agent, and the weight only rises after the agent has seen a fault.
	await.True(t, platform.Bound, "the node is closed", func() bool { return slices.Contains(p.Closed()[host.Name], "imap") })
	thaw()
	p.Balancer.Await("imap", p.Names()...)
	awaitWeight("the weight begins to rise", 10, 50)
	host.Agent.Stop()
	t.Logf("the agent has left the weight %d", p.Balancer.Weight("imap", host.Name))
	awaitWeight("the weight is normal", 100, 100)
}
