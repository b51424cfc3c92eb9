package platform

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// stalls returns why mail does not leave, by the nodes that status names.
func (p *fixture) stalls() map[string]string {
	var status struct {
		Sentences []struct {
			Code string
			Args map[string]string
		}
	}
	p.Must(p.JSON(&status, "status"))
	found := map[string]string{}
	for _, s := range status.Sentences {
		if s.Code == reasons.MailStalls {
			found[s.Args["nodes"]] = s.Args["why"]
		}
	}
	return found
}

// sendUntil gives each host local and remote mail until status names exactly these stalls. The second
// host also gets mail for a dead domain, and must never be named.
func (p *fixture) sendUntil(what string, want map[string]string) {
	began := time.Now()
	await.Within(p.T, platform.Bound, 3*time.Second, what, func() error {
		for _, h := range p.Hosts {
			h.Sh("echo hello | sendmail " + platform.Far + " " + p.NextUser())
		}
		p.Hosts[1].Sh("echo hello | sendmail " + platform.Unreachable)
		got := p.stalls()
		if got[p.Hosts[1].Name] != "" {
			p.T.Fatalf("%s: %v", what, p.StatusOK())
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("status names %v", got)
		}
		return nil
	})
	p.T.Logf("%s: after %.0f s: %v", what, time.Since(began).Seconds(), p.StatusOK())
}

func TestStatusNamesAHostWhoseMailDoesNotLeave(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	for _, c := range []struct {
		name, why string
		fault     platform.Fault
	}{
		{"firewall", "peer_delivers", platform.Refused(platform.ReceiverPort)},
		{"defer_transports", "peer_delivers", platform.Commands("postconf defer_transports=smtp; postfix reload", "postconf -X defer_transports")},
		{"LMTP socket", "on_host", platform.Missing(platform.Queue + "/private/dovecot-lmtp")},
		{"queue manager", "untried", platform.Hangs("qmgr")},
		{"pickup", "not_picked_up", platform.Hangs("pickup")},
	} {
		repair := c.fault(h)
		p.sendUntil(c.name, map[string]string{h.Name: c.why})
		if closed := p.Closed(); len(closed) > 0 || p.StatusOK() == nil {
			t.Errorf("%s: closed: %v; status: %v", c.name, closed, p.StatusOK())
		}
		repair()
		h.Sh("postfix reload") // it forgets dead destinations, and the deferred mail stays
		p.sendUntil(c.name+" is repaired", nil)
	}
}
