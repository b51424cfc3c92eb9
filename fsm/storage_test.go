package fsm

import (
	"slices"
	"testing"

	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// claimsWithStore returns claims of services whose mailboxes are in the given store.
func claimsWithStore(store string, services ...string) *v1.NodeClaims {
	c := claims(services...)
	for _, s := range c.Services {
		s.Storage = store
	}
	return c
}

func (b *testMachine) wantLocalData(id string, want ...string) {
	b.t.Helper()
	if got := b.m.State().Node(id).GetLocalData(); !slices.Equal(got, want) {
		b.t.Fatalf("%s has the mailboxes of %v, not %v", id, got, want)
	}
}

func TestANodeHasTheMailboxesOfWhatWasReadyThereWithLocalStorage(t *testing.T) {
	b := initialised(t)
	b.register("node-1", claimsWithStore(node.Local, "imap"))
	b.register("node-2", claimsWithStore("files", "imap"))
	b.topology(unified("imap"))
	b.mustDo(b.wave(start("node-1", "imap")))
	b.wantLocalData("node-1")
	before := b.m.State().PlanningIndex()
	b.mustDo(b.reports("node-1", serving, "imap"))
	b.wantLocalData("node-1", "imap")
	if after := b.m.State().PlanningIndex(); after == before {
		t.Error("a plan does not rely on where mailboxes are")
	}
	b.serve("node-2", "imap")
	b.wantLocalData("node-2")
	// The record stays, even if the service stops or the agent's claims change.
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(&storev1.RegisterNode{Id: "node-1", Instance: "another", Claims: claims("imap")})
	b.wantLocalData("node-1", "imap")
	b.mustDo(&storev1.RemoveNode{Id: "node-1", Force: true})
	b.mustDo(&storev1.RegisterNode{Id: "node-1", Instance: "third", Claims: claims("imap")})
	b.wantLocalData("node-1")
}

func TestWhatIsReadyHasItsMailboxesThereOnceItsAgentSaysSo(t *testing.T) {
	b := initialised(t)
	b.nodes(2)
	b.topology(unified("imap"))
	b.serve("node-1", "imap")
	b.wantLocalData("node-1")
	b.register("node-1", claimsWithStore(node.Local, "imap"))
	b.register("node-2", claimsWithStore(node.Local, "imap"))
	b.wantLocalData("node-1", "imap")
	b.wantLocalData("node-2")
}
