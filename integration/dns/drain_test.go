package dns

import (
	"fmt"
	"os/exec"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/internal/release"
	"roster/proto/reasons"
)

func TestAnAgentOfTheLastReleaseWaitsForALateSecondary(t *testing.T) {
	require.Slow(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c, servers := cluster.New(t, cluster.Options{Host: netns.Hub}), nameserver.Prepare(t, nameserver.Knot)
	servers.Open(c.Members[2], 2) // the leader has no DNS port
	addresses, versions := network.Addresses(3), []string{release.Newest().Version}
	for i, address := range addresses {
		node := cluster.Node{ID: fmt.Sprint("node-", i), Region: "eu", Zone: "eu1", Host: address, Services: []cluster.Service{{Name: "imap", Port: imapPort}}}
		if i < len(versions) {
			program, _ := cluster.Release(t, "../..", versions[i])
			node.Within = func(argv ...string) []string { return append([]string{program}, argv[1:]...) }
		}
		c.StartAgents(bound, node)
	}
	c.CLI("topology", "apply", "--yes", "-f", c.File("regions.yaml", threeRegions)).OK(t)
	c.Settled(bound, "regions")
	servers.Serve([3]string{nameserver.PrimaryHost(0), nameserver.PrimaryHost(1), nameserver.PrimaryHost(2)})
	leads(t, nameserver.Secondary, "imap", addresses...)
	dropTransfers := func(verb string) {
		if out, err := exec.Command("iptables", verb, "INPUT", "-p", "tcp", "--dport", "5300", "-j", "DROP").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	for i, version := range versions {
		stop, began := operate(t, "imap"), time.Now()
		dropTransfers("-A")
		c.CLI("node", "drain", fmt.Sprint("node-", i), "--allow-stop").OK(t)
		c.Until(bound, "status names the secondary", func(s *cluster.Status) error { // that takes longer than drain_delay
			if !s.Sentences.Include(reasons.DNSSecondaryBehind, nameserver.Secondary) {
				return fmt.Errorf("it says %v", s.Sentences)
			}
			return nil
		})
		dropTransfers("-D")
		c.CLI("node", "drain", fmt.Sprint("node-", i), "--allow-stop", "--wait").OK(t)
		t.Logf("the drain of an agent of %s took %v", version, time.Since(began))
		leads(t, nameserver.Resolver, "imap", addresses[i+1:]...)
		if failed := stop(); len(failed) > 0 {
			t.Errorf("%s: %d operations failed", version, len(failed))
		}
	}
}
