package fsm

import (
	"slices"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestARepeatedRegistrationIsRecognised(t *testing.T) {
	b := served(t, grouped("imap", "jmap"), "imap", "jmap")
	s := b.m.State()
	reversed := grouped("imap", "jmap")
	slices.Reverse(reversed.GetServices())
	knows := func(id, instance, process, version string, c *v1.NodeClaims) bool {
		return s.AlreadyRegistered(&storev1.RegisterNode{Id: id, Instance: instance, Process: process, Version: version, Claims: c})
	}
	if !knows("node-1", instance("node-1"), "", "1", reversed) {
		t.Error("the same claims in another order are others")
	}
	if knows("node-1", "another", "", "1", grouped("imap", "jmap")) || knows("node-1", instance("node-1"), "", "2", grouped("imap", "jmap")) ||
		knows("node-1", instance("node-1"), "another", "1", grouped("imap", "jmap")) ||
		knows("node-1", instance("node-1"), "", "1", claims("imap", "jmap")) || knows("node-9", instance("node-9"), "", "1", grouped("imap", "jmap")) {
		t.Error("what is not known is taken for known")
	}
	if s.Time().IsZero() {
		t.Error("the cluster has no time")
	}
}

// After a report was applied, the same report must count as known. Otherwise,
// each heartbeat would write it to Raft again. Before that, it must not count
// as known.
func TestAReportIsKnownOnceItWasApplied(t *testing.T) {
	b := served(t, grouped("imap", "jmap"), "imap")
	c := b.reports("node-1", serving, "imap", "jmap")
	c.Reports[0].Detail = strings.Repeat("x", 4*maxText)
	if Reported(b.m.State().Node("node-1"), c.GetReportedGeneration(), c.GetReports()) {
		t.Fatal("it is known before it was said")
	}
	b.mustDo(c)
	if !Reported(b.m.State().Node("node-1"), c.GetReportedGeneration(), c.GetReports()) {
		t.Fatal("it is not known after it was said")
	}
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP))
	if Reported(b.m.State().Node("node-1"), c.GetReportedGeneration(), c.GetReports()) {
		t.Fatal("Apply took its readiness away, yet it need not be said again")
	}
}
