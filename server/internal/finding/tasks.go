package finding

import (
	"cmp"
	"slices"

	"roster/internal/taskreload"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// refusesReload matches the warning about a setting that keeps tasks from moving.
func refusesReload(r *v1.Reason) bool {
	return is(reasons.AgentWarns)(r) && r.GetArgs()["warning"] == taskreload.Fails
}

// addRefusedReload names that setting in a loss that leaves a task below its floor. No running node
// can take the task then, so the next step is to correct the setting.
func (g *grouping) addRefusedReload(l loss) {
	if !g.lacksTask(l) {
		return
	}
	if warnings := mergedNotices(g.take(refusesReload)); len(warnings) > 0 {
		why, fix := reasons.CutFix(warnings[0])
		l.Actions, l.Fix = append(l.Actions, why), cmp.Or(fix, l.GetFix())
	}
}

func (g *grouping) lacksTask(l loss) bool {
	for node, services := range l.services {
		if slices.ContainsFunc(services, func(name string) bool {
			s := g.Status.GetServices()[name]
			return taskreload.Moves(g.Node(node), name) && s.GetReady() < max(s.GetFloor(), 1)
		}) {
			return true
		}
	}
	return false
}
