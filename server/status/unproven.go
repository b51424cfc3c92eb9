package status

import (
	"slices"
	"time"

	"roster/internal/evidence"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// namedFor is how long status names a service that waits for its first client. Some services have none for days.
const namedFor = 10 * time.Minute

// unprovenNodes names the ready services that have not done a client's work since their node was changed.
func (t *sources) unprovenNodes() []*problem {
	var all []*problem
	for _, n := range t.f.nodes {
		for _, u := range n.GetUnproven() {
			if !health.Working(n, u.GetService()) && !t.isFailedSpare(n, u) {
				continue
			}
			if p := t.unproven(n, u); p != nil {
				all = append(all, p)
			}
		}
	}
	return problems.Limited(all)
}

// isFailedSpare reports whether a service has left a node after its real clients failed there, and a maintenance still
// counts on that node.
func (t *sources) isFailedSpare(n *v1.Node, u *v1.Unproven) bool {
	isIdle := node.Live(n) && !evidence.ShouldServe(node.Assignment(n, u.GetService()))
	isGivenUp := n.GetSettings().GetCordoned() || isDrained(n)
	return node.FailedClients(u) && isIdle && !isGivenUp && maintenance.Active(t.in.State.Maintenance())
}

// unproven returns the problem of one service, or nil.
func (t *sources) unproven(n *v1.Node, u *v1.Unproven) *problem {
	id, service := n.GetId(), u.GetService()
	if u.GetFailure() != nil {
		why := reasons.New(reasons.NodeFailsTest, "nodes", id, "services", service, "clients", reasons.Flag(node.FailedClients(u)))
		p := fault(reasons.With(why, u.GetFailure()))
		isLeftOut := node.FailedClients(u) && !t.f.traffic.GetsClients(n, service) && !t.ownsUsers(n)
		isIdle := t.hasNoClients(n, service) || t.isFailedSpare(n, u) || isLeftOut
		p.Alike = reasons.List([]string{id, why.GetArgs()["clients"], reasons.Flag(isIdle)}) // quoted failures differ for each service
		if isIdle {
			p.Effects = present(reasons.New(reasons.EffectServed, "services", service))
			return p.Is(failedTrialOn(id)...)
		}
		if node.FailedClients(u) { // the service is ready again, and its next clients will show whether it works
			p.Effects = present(reasons.New(reasons.EffectUnknown, "nodes", id))
		}
		return p.Follows(failedTestOn(id)...) // that names all nodes with this failure
	}
	waits := t.f.traffic.AwaitsTest(n, service)
	isRecent := t.f.now.Sub(evidence.StartOf(node.Assignment(n, service))) < namedFor
	if !waits && !(isRecent && t.f.traffic.Peers.TriesFewClients(n, service)) {
		return nil
	}
	p := note(reasons.New(reasons.NodeUnproven, "nodes", id, "services", service, "test", reasons.Flag(waits)))
	p.Alike = problems.Except(p.Cause, "services")
	return p
}

// hasNoClients reports whether only a verifier has used a service on a node. That stays true if the node is drained
// because the test has failed.
func (t *sources) hasNoClients(n *v1.Node, service string) bool {
	return health.AwaitsTest(n, service) && !t.f.traffic.GetsClients(n, service) && !t.ownsUsers(n)
}

// ownsUsers reports whether a node has other groups than those of test accounts.
func (t *sources) ownsUsers(n *v1.Node) bool {
	r := node.Users(n)
	if !usergroup.On(r.GetGrouping()) {
		return false
	}
	groups := usergroup.From(r.GetOwned())
	for _, v := range t.in.State.Verifiers() {
		groups = groups.Without(usergroup.From(slice.Find(v.GetMailboxes(), (*v1.VerifyMailbox).GetStore, r.GetStore()).GetGroups()))
	}
	return !groups.Empty()
}

// onTrialFor returns the nodes without clients that explain a verifier's failure, or nil if users may fail too. With
// `users`, each test ends at the owner of the account, also one through a balancer.
func (t *sources) onTrialFor(failure *v1.Reason) []string {
	reachesOwner := !slices.Contains([]string{"connect", "greeting", "tls"}, failure.GetArgs()["step"])
	owners := testedOwners(t.verifierOf(failure))
	if len(owners) > 0 && reachesOwner && !slices.ContainsFunc(owners, t.mayHaveUsers) {
		return owners
	}
	ids := explain.Nodes(failure)
	for _, id := range ids {
		for _, service := range explain.Services(failure) {
			if !t.hasNoClients(t.in.State.Node(id), service) {
				return nil
			}
		}
	}
	return ids
}

// testedOwners returns the owners of a verifier's accounts in its last round. The accounts may have moved since.
func testedOwners(v *v1.Verifier) []string {
	owners := slice.Filter(slice.Map(v.GetPaths(), (*v1.VerifyPath).GetOwnerNode), func(id string) bool { return id != "" })
	if len(owners) == 0 {
		owners = slice.Map(v.GetMailboxes(), (*v1.VerifyMailbox).GetOwnerNode)
	}
	return problems.Sorted(owners)
}

// mayHaveUsers reports whether the owner of a test account may have other users too.
func (t *sources) mayHaveUsers(id string) bool {
	n := t.in.State.Node(id)
	return !slices.ContainsFunc(n.GetUnproven(), func(u *v1.Unproven) bool { return t.hasNoClients(n, u.GetService()) })
}
