package finding

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"roster/fsm/record"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// loss is a finding about nodes that do not serve.
type loss struct {
	*v1.Finding
	// services has what each node has lost.
	services map[string][]string
}

// named matches the reasons that name one of its nodes.
func (l loss) named(r *v1.Reason) bool {
	return slices.ContainsFunc(values(list(r), "node", "nodes", "missing"), l.has)
}

func (l loss) has(node string) bool {
	_, lost := l.services[node]
	return lost
}

var (
	// repeats are the sentences that add nothing to a loss of a node that they name.
	repeats = is(reasons.GetsNoClients, reasons.ServiceStays, reasons.ChangesWaitForNode, reasons.StartsWaitForNode, reasons.NodeNotHeard, reasons.UsersWithoutNode,
		reasons.ServiceInBackoff, reasons.FixRetryService, reasons.StandInLeftOver, reasons.NodeSuspect, reasons.OthersUnproven)
	// isLoss matches the details with which other sentences refer to a loss.
	isLoss = is(reasons.NodeDown, reasons.NodeAway, reasons.SlotsStayOpen, reasons.ServiceNotReady, reasons.ServiceCheckFails, reasons.ServiceFails, reasons.ServiceInBackoff)
)

// losses returns the findings about nodes that are down, and daemons that fail.
func (g *grouping) losses() (all []*v1.Finding) {
	for _, l := range g.withFailingOwners(slices.Concat(g.downNodes(), g.failingDaemons())) {
		if all = append(all, l.Finding); len(all) > 2*mostSimilar {
			continue // limited drops it
		}
		l.Actions = append(g.standIns(l), l.GetActions()...)
		g.addEffects(l)
		g.addRefusedReload(l)
		g.addStoppedWork(l)
		l.Actions = append(l.Actions, slice.Map(g.take(is(reasons.NoUserGuard, reasons.UserHostSilent), l.named), withoutFix)...)
		g.take(repeats, has(l.named))
		g.take(is(reasons.AgentWarns), l.named, func(r *v1.Reason) bool { return r.GetArgs()["warning"] == "CHECK_FLAPS" })
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, byHarm)
	g.take(is(reasons.PoolShort, reasons.FloorShort), has(isLoss))
	if broken := g.first(is(reasons.FloorBroken), has(is(reasons.FloorShort)), explainedBy(all)); broken != nil {
		g.addNoStandIn(all[0], slice.Find(broken.GetDetails(), (*v1.Reason).GetCode, reasons.FloorShort))
	}
	g.take(is(reasons.FloorBroken, reasons.FloorNotReached), explainedBy(all))
	g.take(is(reasons.UsersWithoutNode), func(r *v1.Reason) bool { // it names the node that would stand in
		return slices.ContainsFunc(all[0].GetEffects(), sameOutage(r)) && g.Node(r.GetArgs()["node"]).GetSettings().GetDrain() == nil
	})
	g.addRestraints(all[0])
	return all
}

// addNoStandIn says that a broken floor gets no further node. If the operator can free one, that is the next step.
func (g *grouping) addNoStandIn(worst *v1.Finding, short *v1.Reason) {
	kept := slice.Filter(short.GetDetails(), is(reasons.NodeDrained, reasons.NodeCordoned))
	worst.Actions = append(slices.DeleteFunc(worst.Actions, is(reasons.NoReplacement)), reasons.With(reasons.New(reasons.NodesStandIn, "none", "true"), kept...))
	if len(kept) == 0 || g.Status.GetSafeMode() != nil || slices.ContainsFunc(worst.GetEffects(), is(reasons.UsersOffline)) {
		return // another node does not help
	}
	frees := map[string]string{reasons.NodeCordoned: reasons.FixUncordonNode, reasons.NodeDrained: reasons.FixUndrainNode}[kept[0].GetCode()]
	spare := func(r *v1.Reason) bool {
		n := g.Node(r.GetArgs()["node"])
		return record.Live(n) && record.Assignment(n, short.GetArgs()["service"]) == nil
	}
	worst.Fix = cmp.Or(g.first(is(frees), spare), worst.GetFix())
}

// sameOutage matches the effect that includes some users without a node.
func sameOutage(users *v1.Reason) match {
	return func(effect *v1.Reason) bool {
		stores := values(list(effect), "stores")
		return is(reasons.EffectUnserved)(effect) && slices.Equal(values(list(effect), "services"), values(list(effect, users), "services")) &&
			(len(stores) == 0 || slices.Contains(stores, users.GetArgs()["store"]))
	}
}

// explainedBy matches the sentences about a service that one of the findings affects.
func explainedBy(all []*v1.Finding) match {
	services := values(slices.Concat(slice.Map(all, (*v1.Finding).GetEffects)...), "services")
	return func(r *v1.Reason) bool { return slices.Contains(services, r.GetArgs()["service"]) }
}

func (g *grouping) downNodes() []loss {
	down := g.first(is(reasons.NodeDown))
	ids := nodesOf(down, g.first(is(reasons.SafeModeSilent)))
	if len(ids) == 0 {
		return nil
	}
	l := loss{&v1.Finding{Cause: bare(down), Fix: run("systemctl start roster-agent", "on", reasons.List(ids), "host", "true")}, map[string][]string{}}
	for _, id := range ids {
		l.services[id] = slice.Map(g.Node(id).GetAssignments(), (*v1.Assignment).GetService)
	}
	if network := g.first(is(reasons.FixCheckNetwork)); network != nil || down == nil {
		l.Cause = reasons.New(reasons.SafeModeSilent, "silent", reasons.Number(len(ids)), "registered", reasons.Number(len(g.Status.GetNodes())), "nodes", reasons.List(ids))
		l.Fix = cmp.Or(network, l.GetFix())
		g.take(is(reasons.NodeSuspect), l.named)
	}
	l.Actions = slice.Filter(down.GetDetails(), func(r *v1.Reason) bool { // details say what prevents it
		return is(reasons.SlotAtStake, reasons.SlotGivenAway)(r) && len(r.GetDetails()) == 0
	})
	if open := nodesOf(slice.Filter(down.GetDetails(), is(reasons.SlotsStayOpen))...); len(open) > 0 {
		l.Actions = append(l.Actions, reasons.New(reasons.NoReplacement, "nodes", reasons.List(open)))
	}
	g.addFenced(l, ids)
	if members := g.silentMembers(); members != nil {
		l.Actions = slices.Concat(l.GetActions(), list(members.GetCause()), members.GetActions())
	}
	for i, r := range g.Sentences {
		if is(reasons.NodeDraining)(r) && l.named(r) { // its sessions and its deadline are out of date
			g.Sentences[i] = reasons.New(r.GetCode(), "node", r.GetArgs()["node"], "since", r.GetArgs()["since"], "actor", r.GetArgs()["actor"])
		}
	}
	return []loss{l}
}

// failingDaemons returns one loss for the daemons that fail with the same message. The services of one
// daemon count as failing for the same cause.
func (g *grouping) failingDaemons() []loss {
	var groups [][]*v1.Reason
	byDaemon, byMessage := map[[3]string]int{}, map[[2]string]int{}
	for _, r := range g.take(is(reasons.ServiceNotReady, reasons.ServiceCheckFails)) {
		daemon := [3]string{r.GetCode(), r.GetArgs()["node"], g.daemonOf(r)}
		message := [2]string{r.GetCode(), faultOf(r)}
		i, known := byDaemon[daemon]
		if !known {
			i, known = byMessage[message]
		}
		if !known {
			i, groups = len(groups), append(groups, nil)
		}
		byDaemon[daemon], byMessage[message], groups[i] = i, i, append(groups[i], r)
	}
	return slice.Map(groups, g.failingDaemon)
}

func (g *grouping) failingDaemon(failures []*v1.Reason) loss {
	first := failures[0]
	nodes := nodesOf(failures...)
	cause, advice := reasons.CutFix(reasons.With(reasons.New(reasons.DaemonFails, "daemons", reasons.List(sorted(slice.Map(failures, g.daemonOf))),
		"nodes", reasons.List(nodes), "check", reasons.Flag(first.GetCode() == reasons.ServiceCheckFails)), reasons.Quote(messageOf(first))))
	if g.sharesStore(cause) {
		advice = cmp.Or(advice, reasons.New(reasons.FixSharedStore))
	}
	l := loss{&v1.Finding{
		Cause: cause, Actions: slice.Filter(first.GetDetails(), is(reasons.StartRetried, reasons.StandInDue)), Fix: advise(advice, run("roster agent check", "on", nodes[0])),
	}, map[string][]string{}}
	for _, r := range failures {
		l.services[r.GetArgs()["node"]] = append(l.services[r.GetArgs()["node"]], r.GetArgs()["service"])
	}
	// A service that fails may also report an unknown health, with the same message.
	g.take(isUnknownHealth, l.named, func(r *v1.Reason) bool { return faultOf(r) == faultOf(first) })
	return l
}

// sharesStore reports whether a cause is a failure of so many daemons that their store has probably failed.
func (g *grouping) sharesStore(cause *v1.Reason) bool {
	return is(reasons.DaemonFails)(cause) && len(nodesOf(cause)) > 1 && g.Status.GetSafeMode().GetFailingNodeCount() > 0
}

func (g *grouping) daemonOf(failure *v1.Reason) string {
	service := failure.GetArgs()["service"]
	return cmp.Or(record.Claim(g.Node(failure.GetArgs()["node"]), service).GetDaemon(), service)
}

// messageOf returns what the agent says about a failure.
func messageOf(failure *v1.Reason) string {
	return reasons.CheckMessage(reasons.Text(slice.Find(failure.GetDetails(), (*v1.Reason).GetCode, reasons.Quoted)))
}

// numbers matches what differs between the messages of nodes with one fault: addresses, ports and times.
var numbers = regexp.MustCompile(`[0-9]+`)

// faultOf returns the part of a failure's message that all nodes with that fault have.
func faultOf(failure *v1.Reason) string {
	message, _, _ := strings.Cut(messageOf(failure), "; fix: ")
	return numbers.ReplaceAllString(strings.ReplaceAll(message, failure.GetArgs()["node"], ""), "")
}

// standIns takes the sentences about the stand-ins for a loss, and returns at most one in their place.
func (g *grouping) standIns(l loss) []*v1.Reason {
	all := g.take(is(reasons.StandInServes), has(l.named))
	nodes := slice.Filter(values(all, "node"), func(id string) bool {
		sick := func(a *v1.Assignment) bool { return health.Of(g.Node(id), a.GetService()).Sick }
		return !l.has(id) && !slices.ContainsFunc(g.Node(id).GetAssignments(), sick) // its own finding says that it fails
	})
	if len(nodes) == 0 {
		return nil
	}
	g.take(is(reasons.ServiceStarting, reasons.ServiceStays), func(r *v1.Reason) bool { return slices.Contains(nodes, r.GetArgs()["node"]) })
	return list(reasons.New(reasons.NodesStandIn, "nodes", reasons.List(nodes), "starting", reasons.List(values(all, "starting"))))
}
