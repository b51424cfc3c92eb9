package dns

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestTheCommandsForDNSWorkWithATestCluster(t *testing.T) {
	require.Real(t)
	require.NameServers(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	c := cluster.Dev(t, "--members", "1", "--nodes", "2", "--model", "unified", "--start-delay", "0s", "--dns-listen", nameserver.Primary(0))
	leads(t, nameserver.Primary(0), "imap", "127.0.0.1")
	cluster.Until(t, bound, "the rendered zone has the member's serial", func() error {
		text := c.CLI("endpoint", "render", "--format", "zone").OK(t).Stdout
		serial, err := nameserver.Serial(nameserver.Primary(0))
		if err == nil && (!strings.Contains(text, fmt.Sprintf(" %d ", serial)) || !accepted(t, text)) {
			err = fmt.Errorf("the member has %d, and the file is\n%s", serial, text)
		}
		return err
	})
	records := c.CLI("endpoint", "render", "--format", "records", "--domain", nameserver.Zone).OK(t).Stdout
	if zone := c.CLI("endpoint", "render", "--format", "zone").OK(t).Stdout; !strings.Contains(records, " MX ") || !accepted(t, zone+records) {
		t.Errorf("records:\n%s", records)
	}
	shown := manual.Read(t, "../..", "docs/operate/dns.md").Examples()[0]
	shown.Check(t, c.Shell(shown.Commands).OK(t).Stdout)
	for _, flags := range [][]string{{"records"}, {"records", "--domain", "a b"}, {"zone", "--domain", nameserver.Zone}, {"zone", "--region", "a"}} {
		if r := c.CLI(append([]string{"endpoint", "render", "--format"}, flags...)...); r.Code == 0 || r.Stdout != "" || !strings.Contains(r.Stderr, "fix:") {
			t.Error(r)
		}
	}
	longer := c.File("longer.yaml", strings.Replace(c.CLI("topology", "get").OK(t).Stdout, "ttl: 2s", "ttl: 1m", 1))
	if plan := c.CLI("topology", "plan", "-f", longer); !strings.Contains(plan.Stdout, "dns.ttl") || strings.Contains(plan.Stdout, "drain_delay") {
		t.Errorf("the default drain_delay does not follow the TTL: %s", plan)
	}
}
