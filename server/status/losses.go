package status

import (
	"maps"
	"slices"
	"strconv"

	"roster/internal/explain"
	"roster/internal/mail/taskreload"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// loss is a group of nodes that do not serve, for one cause. Most other problems of a failure follow from one.
type loss struct {
	*problem
	// key names only this loss.
	key problems.Key
	// services has what each node has lost.
	services map[string][]string
	// failures is empty if the nodes are down.
	failures []serviceFailure
	// outages has the users of Dovecot who are offline because of it.
	outages []*v1.Reason
}

func (l *loss) has(node string) bool {
	_, lost := l.services[node]
	return lost
}

// isNamedIn reports whether a reason names one of its nodes.
func (l *loss) isNamedIn(r *v1.Reason) bool { return slices.ContainsFunc(namedIn(r), l.has) }

func (l *loss) nodes() []string { return problems.Sorted(slices.Collect(maps.Keys(l.services))) }

func (l *loss) lostServices() []string {
	return problems.Sorted(slices.Concat(slices.Collect(maps.Values(l.services))...))
}

// findLosses returns the nodes that are down and the daemons that fail, the worst loss first.
func (t *sources) findLosses() []*loss {
	all := append(present(t.lossOfHosts()), t.failingDaemons()...)
	all = append(all, t.failingOwners(all)...)
	for _, outage := range t.f.users.Outages {
		if i := slices.IndexFunc(all, func(l *loss) bool { return t.explainsOutage(l, outage) }); i >= 0 {
			all[i].outages = append(all[i].outages, outage)
		}
	}
	standIns := t.standIns()
	for i, l := range all {
		l.key = problems.Key{Kind: "loss", Name: strconv.Itoa(i)}
		t.describe(l, standIns)
	}
	slices.SortStableFunc(all, func(a, b *loss) int { return explain.Harm(b.Effects...) - explain.Harm(a.Effects...) })
	return all
}

// describe fills in what a loss means for users, and what Roster does about it.
func (t *sources) describe(l *loss, standIns []standIn) {
	l.Is(l.key, worstLoss).Is(lossOfNode(l.nodes()...)...).Is(lossOfService(l.lostServices()...)...)
	l.Severity, l.Priority, l.Effects = problems.Degraded, early, t.effectsOf(l)
	if slices.ContainsFunc(l.Effects, t.cutsUsersOff) {
		l.Severity = problems.FloorBroken
	}
	if t.lacksTask(l) {
		l.Is(lossOfTask)
	}
	if len(l.outages) > 0 || slices.ContainsFunc(l.lostServices(), t.floorGetsNoNode) {
		// Offline users need no new node, and a floor says itself that it gets none.
		l.Actions = slices.DeleteFunc(l.Actions, func(r *v1.Reason) bool { return r.GetCode() == reasons.NoReplacement })
	}
	if others := t.standInsFor(l, standIns); others != nil {
		l.Is(standInOn(explain.Nodes(others)...)...)
		l.Actions = slices.Insert(l.Actions, 0, others)
	}
	if len(l.outages) > 0 {
		t.describeOutage(l)
	}
	if step := t.devStep(l); step != nil {
		l.Fix.Step = step
	}
}

// lossesOfNodes returns the losses, and the mail that is left on nodes that are down.
func (t *sources) lossesOfNodes() []*problem {
	stranded := some(slice.Filter(slice.Filter(t.f.nodes, t.f.isLost), hasStrandedMail), func(n *v1.Node) *problem {
		return note(node.Stranded(n)).Follows(downNodes)
	})
	return append(slice.Map(t.losses, func(l *loss) *problem { return l.problem }), stranded...)
}

// lossWith returns the worst loss that has taken a service, or nil.
func (t *sources) lossWith(service string) *loss {
	for _, l := range t.losses {
		if slices.Contains(l.lostServices(), service) {
			return l
		}
	}
	return nil
}

// lacksTask reports whether a loss leaves a task below its floor that moves by a reload.
func (t *sources) lacksTask(l *loss) bool {
	for node, services := range l.services {
		for _, name := range services {
			row := t.s.GetServices()[name]
			if taskreload.Moves(t.in.State.Node(node), name) && row.GetReady() < max(row.GetFloor(), 1) {
				return true
			}
		}
	}
	return false
}

// standInsFor names the nodes that stand in for a loss, or returns nil.
func (t *sources) standInsFor(l *loss, all []standIn) *v1.Reason {
	var nodes []string
	starting := false
	for _, one := range all {
		r := t.standIn(one)
		if r.GetCode() != reasons.StandInServes || !slices.ContainsFunc(one.replaced(r), l.has) {
			continue
		}
		if !l.has(one.node.GetId()) && !hasSickService(one.node) { // otherwise a loss says that it fails
			nodes, starting = append(nodes, one.node.GetId()), starting || !one.ready
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	return reasons.New(reasons.NodesStandIn, "nodes", sortedList(nodes), "starting", reasons.Flag(starting))
}
