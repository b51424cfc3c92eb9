package reasons

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	v1 "roster/proto/roster/v1"
)

func TestOneFailureOfSeveralServicesAndNodesIsOneReason(t *testing.T) {
	fails := func(service, node, message string) *v1.Reason {
		return Filled(With(New(ServiceCheckFails, "service", service, "node", node), Quote(message)))
	}
	folded := Folded([]*v1.Reason{
		fails("imap", "a", "no store"), fails("jmap", "a", "no store"), New(ServiceStays, "service", "imap", "node", "a"), New(ServiceStays, "service", "jmap", "node", "a"),
		fails("imap", "b", "no store"), fails("jmap", "b", "no store"), fails("imap", "c", "no store"), fails("jmap", "c", "no disk"),
	})
	want := []*v1.Reason{
		fails("imap,jmap", "a,b", "no store"), New(ServiceStays, "service", "imap", "node", "a"), New(ServiceStays, "service", "jmap", "node", "a"),
		fails("imap", "c", "no store"), fails("jmap", "c", "no disk"),
	}
	if diff := cmp.Diff(append(Keys(want), Texts(want)...), append(Keys(folded), Texts(folded)...)); diff != "" {
		t.Error(diff)
	}
}
