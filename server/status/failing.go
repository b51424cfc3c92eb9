package status

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// serviceFailure is a service that does not run as wanted.
type serviceFailure struct {
	service, node string
	report        *v1.ServiceReport
}

// failsCheck reports whether the service answers, and is sick for another signal.
func (x serviceFailure) failsCheck() bool {
	return x.report.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && health.OfReport(x.report).Sick
}

// hasFailed reports whether the service was tried and is sick. Otherwise its start has not ended.
func (x serviceFailure) hasFailed() bool {
	return x.report.GetState() == v1.ServiceState_SERVICE_STATE_FAILING || x.failsCheck()
}

// failing lists the services that should serve, but have failed, or have used up the
// time allowed for a start.
func failing(nodes []*v1.Node, policy *v1.Policy, now time.Time) (out []serviceFailure) {
	for _, n := range nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, a := range n.GetAssignments() {
			if a.GetWanted() != v1.Wanted_WANTED_SERVING || health.Working(n, a.GetService()) || node.Unplaced(n, a.GetService()) {
				continue
			}
			x := serviceFailure{a.GetService(), n.GetId(), node.Report(n, a.GetService())}
			isLate := !node.MayStillStart(n, a, x.report, policy, now) && !health.StartUnheard(n, a.GetService())
			if x.hasFailed() || isLate {
				out = append(out, x)
			}
		}
	}
	return out
}

// failingDaemons returns one loss for the daemons that have the same fault. The services of one daemon
// count as failing for the same cause.
func (t *sources) failingDaemons() []*loss {
	type key struct {
		check               bool
		node, daemon, fault string
	}
	var groups [][]serviceFailure
	groupOf := map[key]int{}
	for _, x := range t.f.failing {
		byDaemon := key{check: x.failsCheck(), node: x.node, daemon: t.daemonOf(x)}
		byFault := key{check: x.failsCheck(), fault: t.faultOfService(x)}
		i, known := groupOf[byDaemon]
		if !known {
			i, known = groupOf[byFault]
		}
		if !known {
			i, groups = len(groups), append(groups, nil)
		}
		groupOf[byDaemon], groupOf[byFault] = i, i
		groups[i] = append(groups[i], x)
	}
	return slice.Map(groups, t.failingDaemon)
}

func (t *sources) failingDaemon(failures []serviceFailure) *loss {
	l := &loss{problem: &problem{NoSentence: true}, services: map[string][]string{}, failures: failures}
	for _, x := range failures {
		l.services[x.node] = append(l.services[x.node], x.service)
		l.Is(lossWithFault(x.node + " " + t.faultOfService(x))...)
	}
	first := failures[0]
	message := diagnosis.Detail(first.report)
	message.Cause = reasons.CheckMessage(message.Cause)
	l.Cause = reasons.With(reasons.New(reasons.DaemonFails, "daemons", sortedList(slice.Map(failures, t.daemonOf)),
		"nodes", reasons.List(l.nodes()), "check", reasons.Flag(first.failsCheck()),
		"sick", reasons.Flag(t.allAre(reasons.WordSick, failures)), "stopped", reasons.Flag(t.allAre(reasons.WordStopped, failures)),
		"agent_gone", reasons.Flag(health.EndedWithAgent(first.report))), message.Quote())
	l.Actions = t.nextAttempts(first)
	l.Fix = problems.Fix{Command: run(agentCheck, "on", l.nodes()[0]), Checks: !diagnosis.NamesCommand(message)}
	if message.Fix == "" && t.sharesStore(l) {
		reasons.With(l.Fix.Command, reasons.New(reasons.FixSharedStore))
	}
	return l
}

// allAre reports whether all these services have one state.
func (t *sources) allAre(word string, failures []serviceFailure) bool {
	return !slices.ContainsFunc(failures, func(x serviceFailure) bool {
		return health.Of(t.in.State.Node(x.node), x.service).Word() != word
	})
}

// sharesStore reports whether a loss has so many daemons that their store has probably failed.
func (t *sources) sharesStore(l *loss) bool {
	return len(l.failures) > 0 && len(l.services) > 1 && t.s.GetSafeMode().GetFailingNodeCount() > 0
}

func (t *sources) daemonOf(x serviceFailure) string {
	return cmp.Or(node.Claim(t.in.State.Node(x.node), x.service).GetDaemon(), x.service)
}

func (t *sources) faultOfService(x serviceFailure) string {
	return explain.Fault(t.in.State.Node(x.node), diagnosis.Detail(x.report))
}

// nextAttempts says when the agent starts a service again, and when a spare stands in for it.
func (t *sources) nextAttempts(x serviceFailure) (all []*v1.Reason) {
	if at := x.report.GetRetryTime(); at.AsTime().After(t.in.Now) {
		all = append(all, reasons.New(reasons.StartRetried, t.until(at)...))
	}
	if t.canAct() && t.willReplace(x) {
		all = append(all, present(t.standInDue(x))...)
	}
	return all
}

// failingServices returns one problem for each service of the daemons that fail.
func (t *sources) failingServices() []*problem {
	lossOf := map[serviceFailure]*loss{}
	for _, l := range t.losses {
		for _, x := range l.failures {
			lossOf[x] = l
		}
	}
	return some(t.f.failing, func(x serviceFailure) *problem {
		code := reasons.ServiceNotReady
		if x.failsCheck() {
			code = reasons.ServiceCheckFails
		}
		r := reasons.New(code, "service", x.service, "node", x.node, "replaceable", reasons.Flag(t.willReplace(x)))
		reasons.With(r, diagnosis.QuoteDetail(x.report))
		reasons.With(r, t.nextAttempts(x)...)
		return &problem{Cause: r, Severity: problems.Degraded, From: []problems.Key{lossOf[x].key}}
	})
}

// traffic returns the nodes that get no clients, or unusually many.
func (t *sources) traffic() []*problem {
	nodeOf := t.in.State.Node
	isClosed := func(x serviceFailure) bool {
		return x.hasFailed() && !node.Claim(nodeOf(x.node), x.service).GetTask() && !t.f.traffic.GetsClients(nodeOf(x.node), x.service)
	}
	closed := some(slice.Filter(t.f.failing, isClosed), func(x serviceFailure) *problem {
		r := reasons.New(reasons.GetsNoClients, "service", x.service, "node", x.node,
			"check", reasons.Flag(x.failsCheck()), "gone", reasons.Flag(node.Closed(nodeOf(x.node), x.service)))
		return note(r).Follows(lossOfNode(x.node)...)
	})
	odd := some(t.f.traffic.Odd(), func(r *v1.Reason) *problem { return &problem{Cause: r, Severity: problems.Note, Priority: late} })
	return append(closed, odd...)
}
