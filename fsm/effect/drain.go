package effect

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// longestDrain is the upper limit for a drain that an operator's deadline shortens.
const longestDrain = 30 * 24 * time.Hour

// MaxDNSWait is how long a drain waits for a silent DNS secondary. A service that has failed waits no longer for any.
const MaxDNSWait = 30 * time.Second

// drainTimes returns how long a service that begins to drain accepts new sessions, and
// how long its open sessions may last after that. The values come from the topology in
// force, else from the revision that placed the service, else from the defaults. The
// operator's deadline for draining the whole node can shorten them.
func drainTimes(n *v1.Node, a *v1.Assignment, at At) (delay, timeout *durationpb.Duration) {
	bound, wait := settingsOf(a, at).GetDrainTimeout(), at.Topology.GetPolicy().GetDrainDelay()
	if bound == nil || wait == nil {
		usual := topology.EffectiveUnder(at.Schema, &v1.Topology{Pools: []*v1.Pool{{Services: []string{a.GetService()}}}})
		bound, wait = cmp.Or(bound, drainOf(usual, a.GetService())), cmp.Or(wait, usual.GetPolicy().GetDrainDelay())
	}
	open := within(n, wait.AsDuration(), at.Now)
	if n.GetSettings().GetDrain().GetCreateTime() != nil && at.Schema.Since(schema.Third) {
		open = DrainDelay(n, wait.AsDuration())
	}
	return durationpb.New(open), durationpb.New(max(0, within(n, open+bound.AsDuration(), at.Now)-open))
}

// DrainDelay returns the part of the policy's delay that a drained node gets. A floor or a pause may
// hold a drain until its deadline is near. Clients must still be told first, unless the operator gave
// the whole drain less time than that.
func DrainDelay(n *v1.Node, delay time.Duration) time.Duration {
	return within(n, delay, n.GetSettings().GetDrain().GetCreateTime().AsTime())
}

// settingsOf returns the settings for the drain of an assignment: those of the topology in
// force, else those of the revision that placed the service, else nil.
func settingsOf(a *v1.Assignment, at At) *v1.Service {
	if drainOf(at.Topology, a.GetService()) == nil && at.Kept != nil {
		return entryOf(at.Kept(a.GetRevision()), a.GetService())
	}
	return entryOf(at.Topology, a.GetService())
}

func drainOf(top *v1.Topology, service string) *durationpb.Duration {
	return entryOf(top, service).GetDrainTimeout()
}

func entryOf(top *v1.Topology, service string) *v1.Service {
	return slice.Find(top.GetServices(), (*v1.Service).GetName, service)
}

// within returns bound, or the time until the node's drain deadline if that is shorter.
func within(n *v1.Node, bound time.Duration, from time.Time) time.Duration {
	deadline := n.GetSettings().GetDrain().GetDeadlineTime()
	if deadline == nil {
		return bound
	}
	left := max(0, deadline.AsTime().Sub(from))
	if bound <= left {
		return bound
	}
	return min(left, longestDrain).Round(time.Millisecond)
}

// ShortenDrains shortens the drains in progress in an unpublished record, so that they
// end at the operator's deadline. The new generation makes the agent read the new times.
func ShortenDrains(n *v1.Node) {
	if n.GetSettings().GetDrain() == nil {
		return
	}
	changed := false
	for _, a := range n.GetAssignments() {
		delay, whole := a.GetDrainDelay().AsDuration(), a.GetDrainDelay().AsDuration()+a.GetDrainTimeout().AsDuration()
		left := within(n, whole, a.GetChangeTime().AsTime())
		changed = changed || a.GetDnsWait() != nil // the deadline also limits that wait
		if a.GetWanted() != v1.Wanted_WANTED_DRAINING || left >= whole {
			continue
		}
		open := min(delay, left)
		edit(n, a.GetService(), func(a *v1.Assignment) {
			a.DrainDelay, a.DrainTimeout = durationpb.New(open), durationpb.New(left-open)
		})
		changed = true
	}
	if changed {
		n.Generation++
	}
}

// DrainEnds returns when a drain in progress ends. The agent then closes the sessions
// that are left.
func DrainEnds(n *v1.Node, a *v1.Assignment) time.Time {
	return a.GetChangeTime().AsTime().Add(lengthAfter(a.GetDnsWait().AsDuration(), n, a))
}

// LongestDrain returns how long a drain in progress takes at most, if the DNS secondaries follow the zone.
func LongestDrain(n *v1.Node, a *v1.Assignment) time.Duration {
	return lengthAfter(min(a.GetDnsWait().AsDuration(), MaxDNSWait), n, a)
}

func lengthAfter(wait time.Duration, n *v1.Node, a *v1.Assignment) time.Duration {
	delay := a.GetDrainDelay().AsDuration()
	return max(delay, within(n, wait+delay+a.GetDrainTimeout().AsDuration(), a.GetChangeTime().AsTime()))
}

// dnsWait returns the version of the zone for which a new drain waits, and for how long at most. A service that
// works has no limit, since it would refuse the clients that DNS still sends to it.
func dnsWait(n *v1.Node, service string, at At) (version uint64, limit *durationpb.Duration) {
	if at.AwaitedZone == 0 || !node.InDNS(at.Topology.GetDns(), n, service) {
		return 0, nil
	}
	if at.Schema.Since(schema.Sixth) && node.Live(n) && node.Serving(n, service) {
		return at.AwaitedZone, durationpb.New(longestDrain)
	}
	return at.AwaitedZone, durationpb.New(MaxDNSWait)
}

// DrainCloses returns when a drain in progress begins to refuse new sessions.
func DrainCloses(n *v1.Node, a *v1.Assignment) time.Time {
	since, delay := a.GetChangeTime().AsTime(), a.GetDrainDelay().AsDuration()
	return since.Add(max(delay, within(n, a.GetDnsWait().AsDuration()+delay, since)))
}

// ConfirmZone returns a new record in which no drain waits for a zone up to this version. If none
// does, it returns n itself.
func ConfirmZone(n *v1.Node, version uint64, now time.Time) *v1.Node {
	waits := func(a *v1.Assignment) bool { return a.GetAwaitedZone() != 0 && a.GetAwaitedZone() <= version }
	if !slices.ContainsFunc(n.GetAssignments(), waits) {
		return n
	}
	after := node.Copy(n)
	after.Generation++
	for _, a := range slice.Filter(n.GetAssignments(), waits) {
		waited := min(max(0, now.Sub(a.GetChangeTime().AsTime())), a.GetDnsWait().AsDuration())
		edit(after, a.GetService(), func(a *v1.Assignment) { a.AwaitedZone, a.DnsWait = 0, durationpb.New(waited) })
	}
	return after
}
