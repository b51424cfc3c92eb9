package status

import (
	"slices"

	"roster/internal/explain"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// problem is what each source returns.
type problem = problems.Problem

// sources has what the sources of problems read. None of them changes it.
type sources struct {
	s  *v1.Status
	in Input
	f  facts
	// losses are the groups of nodes that do not serve, the worst one first.
	losses []*loss
}

// problemsOf asks all sources. Their order is only that of the sentences: which users are offline, what
// prevents Roster from acting, planned work, what is wrong, what Roster did, what it waits for, and versions.
func problemsOf(s *v1.Status, in Input, f facts) problems.List {
	t := &sources{s: s, in: in, f: f}
	t.losses = t.findLosses()
	return problems.Link(slices.Concat(
		t.offlineUsers(),
		t.freezes(), t.pause(), t.safeMode(),
		t.usersWithoutNode(), t.maintenance(), t.plannedOutages(),

		seriesConflicts(f.nodes),
		t.failedBalancers(), t.members(), t.missingAuthority(), t.readableKeys(),
		t.lossesOfNodes(), t.agents(), t.identities(),
		t.floors(), t.failingServices(), t.impairedServices(), t.sickDrainedNodes(), t.unprovenNodes(), t.evidence(), t.repairWait(), t.traffic(),
		t.userFaults(), t.certificates(), t.senders(), t.mixedUsers(), t.guessedStores(), t.mixedNames(),
		t.notices(), pushProblems(f.nodes), rendererProblems(in.State, in.Now),
		trustedBalancers(f.nodes, in.State.Renderers()), balancerRisks(in.State), t.disabledServers(), t.zone(),
		t.shortages(), t.emptyPlaces(),

		notes(s.GetRollout().GetReverted()), t.standInProblems(), t.sizes(), t.overloadedNodes(), t.unevenSessions(),
		t.canary(), t.rolloutWaits(), t.drains(), t.queues(), t.drainedMailboxes(), t.backoffs(), t.unusedNodes(),
		notes(f.users.Moves...), t.missingFigures(),
		t.versions(), t.daemonVersions(),
		t.plans(), t.missingTopology(),
	))
}

// The keys by which sources refer to the problems of other sources.
var (
	worstLoss        = problems.Key{Kind: "loss"}
	downNodes        = problems.Key{Kind: "down"}
	lossOfTask       = problems.Key{Kind: "loss of a task"}
	anyFloor         = problems.Key{Kind: "floor"}
	anyGuard         = problems.Key{Kind: "guard"}
	silentMembers    = problems.Key{Kind: "silent members"}
	noLeader         = problems.Key{Kind: "no leader"}
	memberBehind     = problems.Key{Kind: "member behind"}
	inSafeMode       = problems.Key{Kind: "safe mode"}
	canaryOrPause    = problems.Key{Kind: "rollout"}
	anyPlan          = problems.Key{Kind: "plan"}
	stoppedWork      = problems.Key{Kind: "stopped maintenance"}
	shortageByCordon = problems.Key{Kind: "shortage by a cordon"}

	lossOfNode     = keys("loss of node")
	lossOfService  = keys("loss of service")
	lossWithFault  = keys("loss with fault")
	floorOfService = keys("floor of")
	standInOn      = keys("stand-in for a loss")
	guardOf        = keys("guard of")
	certificateOf  = keys("certificate of")
	balancerOf     = keys("balancer")
	rendererOf     = keys("renderer")
	failedTestOn   = keys("failed test")
	failedTrialOn  = keys("failed test without clients")
	unreachedOf    = keys("unreached member")
	offlineAt      = keys("users offline at")
	usersWaitFor   = keys("users wait for")
	freezeOf       = keys("freeze")
	drainOf        = keys("drain")
	sickInDrain    = keys("sick in a drain")
	stoppedAt      = keys("maintenance stopped at")
	bakeOf         = keys("maintenance waits for")
	keptOn         = keys("kept on")
	blockedMoveOf  = keys("blocked move")
	shortageOfPool = keys("shortage of pool")
	shortageOf     = keys("shortage of service")
	shortageBy     = keys("shortage by")
	overloadOf     = keys("overload")
	limitOfPool    = keys("limit of pool")
	fullNodesOf    = keys("full nodes of pool")
)

// keys returns a function that makes one key of a kind for each name.
func keys(kind string) func(names ...string) []problems.Key {
	return func(names ...string) []problems.Key {
		return slice.Map(names, func(name string) problems.Key { return problems.Key{Kind: kind, Name: name} })
	}
}

// The ranks of what problems add to a loss. A later one has the more urgent next step.
const (
	rankLoad = iota + 1
	rankReload
	rankStoppedWork
	rankGuard
	rankNoSpare
	rankWait
	rankRestraint
)

// The priorities of findings that do the same harm.
const (
	// early is for failures of hosts, which others may follow from without a known link.
	early = 1
	// late is for shortages and for warnings that many nodes repeat.
	late = -1
)

// namedIn returns the nodes that a reason and its details name.
func namedIn(r *v1.Reason) (nodes []string) {
	for _, part := range explain.WithDetails(r) {
		nodes = append(nodes, explain.Values(part, "node", "nodes", "missing")...)
	}
	return nodes
}

// always returns a value for problems.Addition.Next that does not depend on the effects.
func always(step *v1.Reason) func([]*v1.Reason) *v1.Reason {
	return func([]*v1.Reason) *v1.Reason { return step }
}

// some returns one problem for each element. Only the first ones have sentences.
func some[T any](all []T, describe func(T) *problem) []*problem {
	return problems.Limited(slice.Map(all, describe))
}
