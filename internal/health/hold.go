package health

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Hold is one reason why a node must keep a service. The caller decides which of them the topology or
// the operator has waived.
type Hold struct {
	Kind  HoldKind
	Group Group
	// Ready is false if the service is sick on that node.
	Ready bool
	Why   *v1.Reason
}

// HoldKind says what would follow if the node left.
type HoldKind uint8

const (
	// BelowFloor means that a floor would have too few ready nodes.
	BelowFloor HoldKind = iota
	// LastOfStore means that the users of its store would have no node.
	LastOfStore
	// LastInDNS means that they would have only nodes that DNS leaves out.
	LastInDNS
	// FirstCheck means that it depends on a check that is about to end.
	FirstCheck
	// WorseForFloor means that a floor would depend on nodes of a worse grade.
	WorseForFloor
	// WorseForStore means that clients of its store would go to nodes of a worse grade.
	WorseForStore
)

// maxNamed limits how many other nodes a reason names.
const maxNamed = 10

// holdsWithout is the rule for leaving. p is no longer among the nodes that stay.
func (d *Departure) holdsWithout(p *peer) (all []Hold) {
	add := func(kind HoldKind, why *v1.Reason) {
		if why != nil {
			all = append(all, Hold{kind, p.group, p.ready, why})
		}
	}
	store := d.remainingFor(p.group)
	add(BelowFloor, d.belowFloor(p))
	if store.ready == 0 && (p.ready || d.lastSick(p, store)) {
		add(LastOfStore, d.reason(reasons.LastNodeOfStore, p, "store", p.group.Store))
	}
	// A service without a store and a floor may lose all its nodes anyway.
	needed := p.group.Store != "" || d.c.Floors[d.service].GetFloor() > 0
	if needed && p.ready && p.inDNS && store.ready > 0 && store.published == 0 {
		add(LastInDNS, d.reason(reasons.LastNodeInDNS, p))
	}
	if key, grade, short := d.shortOfGrade(p); short {
		add(d.leftToWorse(WorseForFloor, p, grade, func(o *peer) bool { return slices.Contains(o.floors, key) }))
	} else if store.ready > 0 && store.grades.best() > p.outlook {
		add(d.leftToWorse(WorseForStore, p, p.outlook, func(o *peer) bool { return p.group.MayBeIn(o.group) }))
	}
	add(WorseForStore, d.opensImpaired(p, store))
	return slices.CompactFunc(all, func(a, b Hold) bool { return a.Why.GetCode() == b.Why.GetCode() })
}

func (d *Departure) reason(code string, p *peer, args ...string) *v1.Reason {
	return reasons.New(code, append(args, "service", d.service, "node", p.node.GetId())...)
}

// remainingFor adds up the nodes that may reach the mailboxes of a group.
func (d *Departure) remainingFor(g Group) (sum remaining) {
	if g.Node != "" {
		return sum
	}
	for other, r := range d.groups {
		if !g.MayBeIn(other) {
			continue
		}
		sum.ready, sum.published = sum.ready+r.ready, sum.published+r.published
		for grade, count := range r.grades {
			sum.grades[grade] += count
		}
	}
	return sum
}

// lastSick reports whether no other sick node is as likely to work as p. One that hangs does not replace
// one that answers.
func (d *Departure) lastSick(p *peer, store remaining) bool {
	onlyOneThatAnswers := node.CheckFailed(node.Report(p.node, d.service)) && d.half.at(p.group).failedChecks == 0
	return store.grades.best() == Gone || onlyOneThatAnswers
}

func (d *Departure) belowFloor(p *peer) *v1.Reason {
	for _, key := range p.floors {
		if least := d.c.Floors[key].GetFloor(); p.ready && entry(d.floors, key).ready < int(least) {
			return d.reason(reasons.FloorNeedsNode, p, "floor", reasons.Number(least))
		}
	}
	return nil
}

// shortOfGrade finds a floor that has enough ready nodes, but too few of them good, or too few of them
// good or unknown. A grade that p does not reach loses nothing.
func (d *Departure) shortOfGrade(p *peer) (key string, grade Grade, short bool) {
	for _, key := range p.floors {
		left, least := entry(d.floors, key), int(d.c.Floors[key].GetFloor())
		for grade := p.outlook; grade <= Unknown; grade++ {
			if left.ready >= least && left.grades.atLeast(grade) < least && !d.replacedAsWell(p, key, grade) {
				return key, grade, true
			}
		}
	}
	return "", Good, false
}

// replacedAsWell reports whether nodes have started for a floor in place of p, and all reach a grade. The
// floor then has as many such nodes as before those starts.
func (d *Departure) replacedAsWell(p *peer, key string, grade Grade) bool {
	replacements := slice.Filter(d.peers, func(o *peer) bool {
		return d.stays(o) && slices.Contains(o.floors, key) && d.startedFor(p, o)
	})
	isWorse := func(o *peer) bool { return o.grade > grade }
	return len(replacements) > 0 && !slices.ContainsFunc(replacements, isWorse)
}

// startedFor reports whether the drain or the topology that takes the service from p has started it on o.
func (d *Departure) startedFor(p, o *peer) bool {
	own, other := node.Assignment(p.node, d.service), node.Assignment(o.node, d.service)
	if drain := p.node.GetSettings().GetDrain(); drain != nil {
		return !other.GetChangeTime().AsTime().Before(drain.GetCreateTime().AsTime())
	}
	// A drain gives its assignment the present revision.
	wasOlder := own.GetRevision() != other.GetRevision() || own.GetWanted() == v1.Wanted_WANTED_DRAINING
	return d.c.Revision != nil && other.GetRevision() == *d.c.Revision && wasOlder
}

// stays reports whether other nodes may rely on a peer as a ready one.
func (d *Departure) stays(p *peer) bool {
	return p.ready && !p.doubted && d.counted[p.node.GetId()] != nil
}

// leftToWorse names the ready nodes that would take the place of p, and do not reach a grade.
func (d *Departure) leftToWorse(kind HoldKind, p *peer, grade Grade, takesOver func(*peer) bool) (HoldKind, *v1.Reason) {
	worse := slice.Filter(d.peers, func(o *peer) bool { return o.grade > grade && d.stays(o) && takesOver(o) })
	for _, o := range worse {
		if o.outlook <= grade {
			return FirstCheck, reasons.With(d.reason(reasons.ServiceStays, p), d.reason(reasons.ServiceUnchecked, o))
		}
	}
	if d.lastValid(p) {
		return kind, d.reason(reasons.LastValidCertificate, p)
	}
	ids := slice.Map(worse[:min(len(worse), maxNamed)], func(o *peer) string { return o.node.GetId() })
	return kind, d.reason(reasons.OthersUnproven, p, "others", reasons.List(ids), "signal", Of(worse[0].node, d.service).Cause)
}

// lastValid reports whether only p keeps clients from certificates that they refuse.
func (d *Departure) lastValid(p *peer) bool {
	t := d.half.at(p.group)
	return p.ready && t.valid == 0 && t.expired > 0 && readCertificate(subjectOf(p.node, d.service)).value == True
}

// opensImpaired returns a reason if impaired peers would get the clients of p; see Peers.Refuses.
func (d *Departure) opensImpaired(p *peer, store remaining) *v1.Reason {
	switch t := d.half.at(p.group); {
	case d.lastValid(p):
		return d.reason(reasons.LastValidCertificate, p)
	case t.sick == 0 || d.half.halfReady(*t):
		return nil
	case p.ready:
		return d.reason(reasons.SickNodesNeedIt, p, "ready", reasons.Number(t.ready+1), "sick", reasons.Number(t.sick))
	case store.ready == 0 && node.CheckFailed(node.Report(p.node, d.service)):
		// It answers, so it may be the only node that works.
		return d.reason(reasons.SickNodesNeedIt, p, "ready", "0", "sick", reasons.Number(t.sick+1))
	}
	return nil
}
