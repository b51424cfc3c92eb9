package whatif

import (
	"fmt"
	"testing"

	"roster/proto/reasons"
)

func TestAPromiseAboutTwoNodesIsCheckedAlthoughPairsAreNotListed(t *testing.T) {
	for name, tc := range map[string]struct {
		nodes int
		pairs bool
	}{
		"the caller wants no pairs": {nodes: 4},
		"there are too many nodes":  {nodes: maxPaired + 1, pairs: true},
	} {
		for count, broken := range map[int]bool{2: true, 3: false} {
			file := fmt.Sprintf("name: t\npools: [{name: mail, services: [imap], count: %d}]\nsurvives: {nodes: 2}\n", count)
			c := offline(t, file, fmt.Appendf(nil, "- {id: \"node-[1-%d]\"}", tc.nodes))
			if got := c.Survive(SurviveOptions{Pairs: tc.pairs}).GetUnkept(); (len(got) > 0) != broken || broken && got[0].GetCode() != reasons.PromiseBroken {
				t.Errorf("%s, count %d: survive says %v", name, count, reasons.Keys(got))
			}
			if got := c.Survivability().GetUnkept(); (len(got) > 0) != broken {
				t.Errorf("%s, count %d: status says %v", name, count, reasons.Keys(got))
			}
		}
	}
}

func TestSurviveSaysThatItCannotCheckMembersThatItDoesNotKnow(t *testing.T) {
	c := offline(t, "name: t\npools: [{name: mail, services: [imap], count: 2}]\nsurvives: {members: 1}\n", []byte(`- {id: "node-[1-2]"}`))
	if got := c.Survive(SurviveOptions{}).GetLeftOut(); len(got) != 1 || got[0].GetCode() != reasons.MembersLeftOut {
		t.Errorf("left out: %v", reasons.Keys(got))
	}
}
