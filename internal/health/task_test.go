package health

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestATaskIsPlacedWhileANodeOfTheSameStoreHasIt(t *testing.T) {
	asker := &v1.Node{Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "indexing", Storage: "a", Task: true}}}}
	for name, c := range map[string]struct {
		claim  *v1.ServiceClaim
		pool   string
		placed bool
	}{
		"the same store":           {&v1.ServiceClaim{Storage: "a", Task: true}, "p", true},
		"an unknown store":         {&v1.ServiceClaim{Task: true}, "p", true},
		"an older agent":           {&v1.ServiceClaim{Storage: "a", AlwaysOn: true}, "p", true},
		"another store":            {&v1.ServiceClaim{Storage: "b", Task: true}, "p", false},
		"an observer":              {&v1.ServiceClaim{Storage: "a", Task: true}, "", false},
		"an operator's own daemon": {&v1.ServiceClaim{}, "p", false},
		"a queue of its own":       {&v1.ServiceClaim{AlwaysOn: true, LocalQueue: true}, "p", false},
	} {
		c.claim.Name = "indexing"
		holder := &v1.Node{Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{c.claim}}, Assignments: []*v1.Assignment{{Service: "indexing", Pool: c.pool}}}
		got := PlacedTasks(asker, func() TaskHolders { return HoldersOfTasks([]*v1.Node{asker, holder}) })
		if slices.Contains(got, "indexing") != c.placed {
			t.Errorf("%s: placed are %v", name, got)
		}
	}
}
