// Package review draws conclusions from the evidence that package evidence lists: whether it holds a
// canary or a maintenance, what an unproven node still needs, whether a verifier works, and which
// failing domains the agents compare. Apply does not use these rules, so they may change without a schema.
//
// The package is pure, and must not know grades, placement or traffic. Begin reading at [In] and [Work].
package review

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/internal/evidence"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Reports has the records that evidence comes from, with the questions of this package. It is for one goroutine.
type Reports struct {
	evidence.Reports
	// owners returns the nodes that should have groups of users.
	owners func() []string
	// changing has the nodes that serve while a command may change them.
	changing []string
}

// In returns the reports in a state.
func In(s *fsm.State) Reports {
	var ids []string
	owners := func() []string {
		if ids == nil {
			ids = planner.Cluster(s, s.Effective(), time.Time{}).Users().Owners()
		}
		return ids
	}
	return Reports{Nodes: s.Nodes(), Renderers: s.Renderers(), Verifiers: s.Verifiers(), owners: owners, changing: maintenance.ChangesInPlace(s.Maintenance())}
}

// Reasons returns one sentence for each fault, with all nodes and services that share it.
func (r Reports) Reasons() []*v1.Reason {
	var all []*v1.Reason
	named := map[string]bool{}
	for _, i := range r.List() {
		// Each way to a mailbox's owner may show its one fault with other words.
		if i.Node == "" || i.Why.GetCode() != reasons.VerifyFails || !named[i.Key] {
			all = append(all, i.Why)
		}
		named[i.Key] = true
	}
	return merged(all)
}

// merged makes one reason of those that differ only in their nodes, and then only in their services.
func merged(all []*v1.Reason) (fewer []*v1.Reason) {
	for _, r := range reasons.Merged(all) {
		service := r.GetArgs()["services"]
		i := slices.IndexFunc(fewer, func(other *v1.Reason) bool { return service != "" && sameButServices(r, other) })
		if i < 0 {
			fewer = append(fewer, proto.CloneOf(r))
			continue
		}
		fewer[i].Args["services"] += "," + service
	}
	return fewer
}

func sameButServices(a, b *v1.Reason) bool {
	if a.GetArgs()["nodes"] != b.GetArgs()["nodes"] {
		return false
	}
	a = proto.CloneOf(a)
	a.Args["services"] = b.GetArgs()["services"]
	return proto.Equal(a, b)
}
