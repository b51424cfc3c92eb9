package failover

import (
	"slices"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// These tests have a down_after or a safe_mode_max that is longer than site.Bound. So none passes by waiting for it.

// firstPortTests is how long agents may take to test the ports of a node that has become ready. Without that test,
// they report no missing answer.
const firstPortTests = 5 * site.Heartbeat

func TestASpareStartsAtOnceWhenTheOnlyNodeLosesItsStore(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "a")
	if f == nil {
		return
	}
	f.downAfter = 2 * site.Bound
	f.apply("{name: read, services: [imap], count: 1}")
	f.loseStore("mail-1")
	f.clientsWork("imap", "mail-2")
}

func TestDNSLeavesOutOnlyTheSilentNodeThatItsPeersCannotReach(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "a", "a")
	if f == nil {
		return
	}
	f.downAfter = 2 * site.Bound
	f.apply("{name: read, services: [imap], all: true}")
	time.Sleep(firstPortTests) // no state shows them
	f.Agents["mail-1"].Kill()
	f.Hosts["mail-2"].Crash()
	f.clientsWork("imap", "mail-1", "mail-3")
}

func TestThreeSparesReplaceThreeDeadHostsInSafeMode(t *testing.T) {
	require.Long(t)
	f := newFixture(t, slices.Repeat([]string{"a"}, 9)...)
	if f == nil {
		return
	}
	f.apply("{name: read, services: [imap], count: 6}")
	time.Sleep(firstPortTests) // no state shows them
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		f.Hosts[id].Crash()
	}
	f.clientsWork("imap", "mail-4", "mail-5", "mail-6", "mail-7", "mail-8", "mail-9")
	if status, err := f.Status(); err != nil || status.State != "safe_mode" {
		t.Errorf("the status is %+v: %v", status, err)
	}
}
