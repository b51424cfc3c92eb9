package health

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAMissingPTRRecordCountsOnlyBesideANodeThatHasShownOne(t *testing.T) {
	sending := func(s *v1.Sender) *v1.Node { return &v1.Node{Daemons: []*v1.DaemonReport{{Sender: s}}} }
	lacks := sending(&v1.Sender{Addresses: []string{"192.0.2.1"}, Faults: []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_PTR}}})
	for name, c := range map[string]struct {
		peer    *v1.Node
		refused bool
	}{
		"the peer has one":         {sending(&v1.Sender{Addresses: []string{"192.0.2.2"}, HasPtr: true}), true},
		"the peer has not checked": {sending(&v1.Sender{Addresses: []string{"192.0.2.2"}}), false},
		"the peer lacks one too":   {lacks, false},
	} {
		if fault := SendersOf(nil, []*v1.Node{lacks, c.peer}).Refused(lacks); (fault != nil) != c.refused {
			t.Errorf("%s: %v", name, fault)
		}
	}
}
