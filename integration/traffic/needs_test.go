package traffic

import (
	"fmt"
	"net"
	"net/http"
	"testing"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestAnMXWhoseDovecotLostItsStoreGetsNoClients(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newSite(t)
	if s == nil {
		return
	}
	needsDovecot := func(imap, smtp *filev1.DaemonConfig) {
		imap.Name, smtp.Needs = "dovecot", []string{"dovecot"}
		imap.ChangeMode, smtp.ChangeMode = v1.ChangeMode_CHANGE_MODE_GATE, v1.ChangeMode_CHANGE_MODE_GATE
	}
	healthy, sick := s.add("a", needsDovecot), s.add("a", needsDovecot)
	s.apply("mx", "{name: mx, services: [smtp-inbound], all: true}")
	takes := func(n *node, want bool) {
		t.Helper()
		cluster.Until(t, bound, "the gate and the answer for balancers agree", func() error {
			conn, err := net.Dial("tcp", n.host.Address+":25")
			if err == nil {
				_ = conn.Close()
			}
			if status := n.ready(t, "smtp-inbound"); (err == nil) != want || (status == http.StatusOK) != want {
				return fmt.Errorf("balancers get %d, and a client gets: %w", status, err)
			}
			return nil
		})
	}
	takes(sick, true)

	fix := sick.loseStore(t)
	takes(sick, false)
	takes(healthy, true)
	s.Until(bound, "status names the node", func(status *cluster.Status) error {
		if !status.Sentences.Include(reasons.GetsNoClients, "mail-2", "smtp-inbound") || status.State == "ok" {
			return fmt.Errorf("the state is %s: %s", status.State, status.Sentences)
		}
		return nil
	})
	fix()
	takes(sick, true)
}
