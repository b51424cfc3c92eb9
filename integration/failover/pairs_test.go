package failover

import (
	"testing"

	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

func TestTheOnlyNodeDiesAfterItsStoreHasReturned(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "a", "a")
	if f == nil {
		return
	}
	f.apply("{name: read, services: [imap], count: 1}")
	fix := f.loseStore("mail-1", "mail-2", "mail-3")
	f.serving("mail-1", "mail-2", "mail-3")
	fix()
	f.serving("mail-1")
	f.Settled(site.Bound, "t")
	f.Hosts["mail-1"].Crash()
	f.clientsWork("imap", "mail-2")
}

func TestADeadPeerDoesNotOpenASickNodeAgain(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "a", "a")
	if f == nil {
		return
	}
	f.apply("{name: read, services: [imap], count: 2}")
	f.loseStore("mail-1")
	f.clientsWork("imap", "mail-2")
	f.Hosts["mail-2"].Crash()
	f.clientsWork("imap", "mail-3")
}

func TestANodeWithoutItsAgentGoesBeforeASickOne(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "a")
	if f == nil {
		return
	}
	f.apply("{name: read, services: [imap], all: true}")
	f.loseStore("mail-1")
	f.clientsWork("imap", "mail-2")
	f.Agents["mail-2"].Kill()
	f.UntilState("down", "mail-2")
	f.clientsWork("imap", "mail-2")
}

func TestAStoreLosesItsOnlyNodeWhileAnotherMeetsTheFloor(t *testing.T) {
	require.Long(t)
	f := newFixture(t, "a", "b", "a")
	if f == nil {
		return
	}
	f.apply(`{name: a, services: [imap], nodes: [mail-1], count: 1}, {name: b, services: [imap], nodes: [mail-2], count: 1},
  {name: rest, services: [jmap], nodes: [mail-3], all: true}`)
	f.Hosts["mail-1"].Crash()
	f.clientsWork("imap-a", "mail-3")
}
