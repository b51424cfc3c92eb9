package platform

import (
	"fmt"
	"net"
	"net/http"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// Dovecot has no service of its own here. It runs only since Postfix needs it.
func TestAnMXWhoseDovecotLostItsStoreGetsNoClients(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	file := p.File("mx.yaml", "name: mx\npolicy: {drain_delay: 2s, max_moving: 100%}\npools: [{name: mail, all: true, services: [smtp-inbound, smtp-outbound]}]\n")
	p.ApplyAccepting(file).OK(t)
	p.Settled(platform.Bound, "mx")
	healthy, sick := p.Hosts[0], p.Hosts[1]
	takesMail(t, sick, true)

	repair := platform.StoreUnmounted(sick)
	takesMail(t, sick, false)
	takesMail(t, healthy, true)
	p.Until(platform.Bound, "status names the node", func(status *cluster.Status) error {
		if !status.Sentences.Include(reasons.GetsNoClients, sick.Name, "smtp-inbound") || status.State == "ok" {
			return fmt.Errorf("the state is %s: %s", status.State, status.Sentences)
		}
		return nil
	})
	repair()
	takesMail(t, sick, true)
}

func takesMail(t *testing.T, h *platform.Host, want bool) {
	t.Helper()
	cluster.Until(t, platform.Bound, "the gate and the answer for balancers agree", func() error {
		answer, err := http.Get("http://" + h.Net.Address + ":7410/ready/smtp-inbound")
		if err != nil {
			return err
		}
		_ = answer.Body.Close()
		conn, err := net.Dial("tcp", h.Net.Address+":25")
		if err == nil {
			_ = conn.Close()
		}
		if open, ready := err == nil, answer.StatusCode == http.StatusOK; open != want || ready != want {
			return fmt.Errorf("balancers get %d, and a client gets: %w", answer.StatusCode, err)
		}
		return nil
	})
}
