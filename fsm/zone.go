package fsm

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/schema"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// zoneTicksPerSecond is how fast the zone's version follows the clock. A serial may rise by less
// than 2^31 at once (RFC 1982), which is 248 days at this rate.
const zoneTicksPerSecond = 100

// zoneDay is the longest time without a new version, and how far a restore sets the version
// ahead of the clock. The lost leader may have been ahead too, by a wrong clock or a burst of changes.
const zoneDay = 24 * time.Hour

// ZoneVersion returns the version of the DNS zone. Its low 32 bits are the serial. States with
// the same version give the same zone, and a later state never has a lower version.
func (s *State) ZoneVersion() uint64 { return s.zoneVersion }

// maxFormerPlaces is how many places the state remembers. The oldest one is forgotten first.
const maxFormerPlaces = 200

// FormerPlaces returns the regions, pools and stores that nodes have left. Clients may still use their names.
func (s *State) FormerPlaces() []*storev1.FormerPlace { return s.former }

// keepNames remembers the places that a node leaves. after is nil for a removed node.
func (d *draft) keepNames(before, after *v1.Node) {
	if before == nil || !d.since(schema.Third) {
		return
	}
	if d.since(schema.Fourth) && node.WhollyUnplaced(before) {
		return // it had no names, and must not push those of others out
	}
	if region := before.GetRegion(); region != "" && region != after.GetRegion() && d.effective.GetDns() != nil {
		d.remember(&storev1.FormerPlace{Region: region})
	}
	if slices.Equal(before.GetAssignments(), after.GetAssignments()) {
		return
	}
	for _, a := range before.GetAssignments() {
		if a.GetPool() == "" || node.Assignment(after, a.GetService()) != nil {
			continue
		}
		store := node.Store(before, a.GetService())
		if store == "" && !d.since(schema.Sixth) {
			continue
		}
		place := &storev1.FormerPlace{Service: a.GetService(), Pool: a.GetPool(), Store: store}
		if store == node.Local {
			place.Node = before.GetId()
		}
		d.remember(place)
	}
}

func (d *draft) remember(place *storev1.FormerPlace) {
	others := slices.DeleteFunc(slices.Clone(d.former), func(old *storev1.FormerPlace) bool { return proto.Equal(old, place) })
	d.former = append(others[max(0, len(others)+1-maxFormerPlaces):], place)
}

// advanceZone raises the version if this entry may have changed the zone. The version follows
// the leader's time, because a restored state cannot know how far a counter has come.
func (d *draft) advanceZone() {
	now := d.now()
	switch {
	case !d.since(schema.Second):
	case d.base.cluster != nil && d.base.cluster.GetEpoch() != d.cluster.GetEpoch():
		// The lost history may have had a clock that was ahead, or a burst of changes.
		d.zoneVersion = max(d.zoneVersion+1, zoneTicks(now.Add(zoneDay)))
	case d.effective.GetDns() == nil && d.base.effective.GetDns() == nil:
	case d.changesZone() || d.zoneVersion < zoneTicks(now.Add(-zoneDay)):
		d.zoneVersion = max(d.zoneVersion+1, zoneTicks(now))
	}
}

// awaitedZone returns the lowest version that has the changes of this entry, or 0 without secondaries.
func (d *draft) awaitedZone() uint64 {
	if !d.hasSecondaries {
		return 0
	}
	return d.zoneVersion + 1
}

// HasSecondaries reports whether a member had secondary name servers when a leader last heard of them.
func (s *State) HasSecondaries() bool { return s.hasSecondaries }

// Awaits reports whether a confirmation would change the state.
func (s *State) Awaits(c *storev1.ConfirmZone) bool {
	waits := func(n *v1.Node) bool { return effect.ConfirmZone(n, c.GetVersion(), s.Time()) != n }
	return s.hasSecondaries != c.GetHasSecondaries() || slices.ContainsFunc(s.Nodes(), waits)
}

func (d *draft) confirmZone(c *storev1.ConfirmZone) *storev1.Result {
	changed := d.hasSecondaries != c.GetHasSecondaries()
	d.hasSecondaries = c.GetHasSecondaries()
	for _, before := range d.nodes.list() {
		if after := effect.ConfirmZone(before, c.GetVersion(), d.now()); after != before {
			d.putNode(before, after)
			changed = true
		}
	}
	return &storev1.Result{Changed: changed}
}

func zoneTicks(t time.Time) uint64 {
	return uint64(max(0, t.UnixMilli())) / (1000 / zoneTicksPerSecond)
}

// changesZone reports whether this entry changed anything that package traffic reads for the zone.
func (d *draft) changesZone() bool {
	if d.effective != d.base.effective || (d.safeMode == nil) != (d.base.safeMode == nil) || len(d.freezes.rows) > 0 ||
		d.since(schema.Third) && d.safeMode != d.base.safeMode {
		return true
	}
	if now := d.cluster.GetSchema(); now >= schema.Fourth && now != d.base.cluster.GetSchema() {
		return true
	}
	if !slices.Equal(d.storeOrder, d.base.storeOrder) {
		return true
	}
	for id, m := range d.members.rows {
		if m.GetAddress() != d.base.Member(id).GetAddress() {
			return true
		}
	}
	for id, after := range d.nodes.rows {
		before := d.base.Node(id)
		if before == nil || after == nil || !sameForZone(before, after) {
			return true
		}
		if d.since(schema.Third) && !sameVerdicts(before, after) {
			return true
		}
		if d.since(schema.Sixth) && !(sameOpener(before, after) && sameBadCertificates(before, after) && d.sameFindings(before, after) && sameTests(before, after)) {
			return true
		}
	}
	return false
}

// sameFindings compares what the agent of a node has found about repeated failures and about silent nodes. While
// there are results for silent nodes, it also matters which nodes are heard.
func (d *draft) sameFindings(a, b *v1.Node) bool {
	if a.GetState() != b.GetState() && slices.ContainsFunc(d.base.Nodes(), hasPortTests) {
		return false
	}
	return slices.EqualFunc(a.GetReports(), b.GetReports(), func(x, y *v1.ServiceReport) bool {
		sameGate := !x.GetUnsteady() || x.GetRefusesClients() == y.GetRefusesClients()
		return sameGate && x.GetUnsteady() == y.GetUnsteady() && x.GetTooFewNodes() == y.GetTooFewNodes() && x.SamePortTests(y)
	})
}

func hasPortTests(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return len(r.GetPortTests()) > 0 })
}

func sameForZone(a, b *v1.Node) bool {
	drained := a.GetSettings().GetDrain() != nil
	return node.Live(a) == node.Live(b) && a.GetRegion() == b.GetRegion() && a.GetZone() == b.GetZone() &&
		slices.Equal(a.GetLocalData(), b.GetLocalData()) && a.GetRegisterTime().AsTime().Equal(b.GetRegisterTime().AsTime()) &&
		drained == (b.GetSettings().GetDrain() != nil) && (!drained || maps.Equal(a.GetLabels(), b.GetLabels())) &&
		(a.GetClaims() == b.GetClaims() || proto.Equal(a.GetClaims(), b.GetClaims())) &&
		slices.EqualFunc(a.GetAssignments(), b.GetAssignments(), func(x, y *v1.Assignment) bool {
			was, is := node.Report(a, x.GetService()), node.Report(b, y.GetService())
			return x.GetService() == y.GetService() && x.GetWanted() == y.GetWanted() && x.GetPool() == y.GetPool() && x.GetStandIn() == y.GetStandIn() &&
				node.Serves(was) == node.Serves(is) && node.Fails(was) == node.Fails(is)
		})
}

// sameVerdicts compares what the rule of traffic reads beyond sameForZone, which has compared the
// services.
func sameVerdicts(a, b *v1.Node) bool {
	if !slices.Equal(node.SenderAddresses(a), node.SenderAddresses(b)) {
		return false
	}
	return a.GetNeedsPool() == b.GetNeedsPool() && slices.EqualFunc(a.GetAssignments(), b.GetAssignments(), func(x, y *v1.Assignment) bool {
		service := x.GetService()
		was, is := node.Report(a, service), node.Report(b, service)
		return was.GetState() == is.GetState() && was.GetCertificate() == is.GetCertificate() && node.Closed(a, service) == node.Closed(b, service) &&
			proto.Equal(x.GetUnreadyTime(), y.GetUnreadyTime()) && proto.Equal(x.GetRestartTime(), y.GetRestartTime())
	})
}

// sameOpener compares what decides whether a Dovecot on shared files gets clients beside another one.
func sameOpener(a, b *v1.Node) bool {
	if node.Users(a) == nil && node.Users(b) == nil {
		return true
	}
	return node.Observes(a) == node.Observes(b) && node.Users(a).GetGrouping() == node.Users(b).GetGrouping()
}

// sameBadCertificates compares what decides whether a peer's certificates are better. sameForZone has
// compared the services.
func sameBadCertificates(a, b *v1.Node) bool {
	for _, assigned := range a.GetAssignments() {
		if node.BadCertificatesOf(a, assigned.GetService()) != node.BadCertificatesOf(b, assigned.GetService()) {
			return false
		}
	}
	return true
}
