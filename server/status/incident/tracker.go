package incident

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// together is the time within which faults that begin are one incident.
	together = 30 * time.Second
	// returnsWithin is how long after its end an incident can begin again.
	returnsWithin = 30 * time.Minute
	// gather is how long a fault that returns waits to see which other nodes fail with it.
	gather = 5 * time.Second
	// ShortestGap is the shortest time without a leader that is recorded. An election takes less.
	ShortestGap = 10 * time.Second
)

// Tracker follows the incidents while one member leads. Its zero value knows none.
type Tracker struct {
	// recent has the incidents that are not over or may begin again, oldest first.
	recent []*tracked
	// waiting has the faults that are in no incident yet.
	waiting []*sighting
	lastID  uint32
	// lastHeard says when each node was last heard before its newest silence.
	lastHeard map[string]lastWord
	// election is the last time without a leader, if that was too short for an incident.
	election struct{ from, until time.Time }
	// nodes has the records that go with the newest status.
	nodes Nodes
	// OneEffect means that the cluster's schema has only one effect for each period.
	OneEffect bool
}

// Nodes returns the record of a node, or nil.
type Nodes func(id string) *v1.Node

// Learn takes note of events, oldest first. That includes those which [Tracker.Due] has asked for.
func (t *Tracker) Learn(events []*v1.Event) {
	for _, e := range events {
		t.learnSilence(e)
		if e.GetIncident() != nil {
			t.learnIncident(e)
		}
	}
}

func (t *Tracker) learnIncident(e *v1.Event) {
	id := e.GetIncident().GetId()
	at := slices.IndexFunc(t.recent, func(i *tracked) bool { return i.GetId() == id })
	if at < 0 {
		at, t.recent = len(t.recent), append(t.recent, newTracked(nil))
	}
	i := t.recent[at]
	if i.isInherited() {
		i.Incident = proto.CloneOf(e.GetIncident())
		i.mainHarm = explain.Harm(i.GetEffect())
	}
	i.event, i.Version, t.lastID = e, e.GetIncident().GetVersion(), max(t.lastID, id)
}

// isInherited reports whether an earlier leader has written an incident, and this one has not looked at it.
func (i *tracked) isInherited() bool { return i.changed.IsZero() }

// NoLeader records a time in which nobody observed the cluster.
func (t *Tracker) NoLeader(from, until time.Time) {
	if until.Sub(from) < ShortestGap {
		t.election.from, t.election.until = from, until
		return
	}
	gap := WithoutLeader(from, timestamppb.New(until))
	for _, i := range t.recent {
		Interrupt(i.Incident, gap)
	}
	t.add(gap, until)
}

func (t *Tracker) add(i *v1.Incident, now time.Time) *tracked {
	t.lastID++
	i.Id = t.lastID
	added := newTracked(i)
	added.changed, t.recent = now, append(t.recent, added)
	return added
}

// Observe brings the incidents up to date with a status.
func (t *Tracker) Observe(s *v1.Status, nodes Nodes, now time.Time) {
	t.nodes = nodes
	t.forget(now)
	faults := faultsIn(s, nodes)
	t.sort(faults, now)
	t.admit(faults, now)

	// All findings about a service have its effect. It belongs to the incident that began last.
	var taken []*v1.Reason
	for _, i := range slices.Backward(t.recent) {
		if len(i.faults) > 0 {
			taken = append(taken, i.update(taken, now)...)
		} else if i.GetEndTime() == nil {
			i.quieten(now)
		}
		i.excuseRestarts(nodes, now)
		if t.OneEffect {
			forgetOthers(i.Incident)
		}
	}
}

// forget drops what is too old to matter.
func (t *Tracker) forget(now time.Time) {
	t.recent = slices.DeleteFunc(t.recent, func(i *tracked) bool {
		isWritten := i.GetEndTime() != nil && i.event.GetIncident().GetEndTime() != nil
		return isWritten && now.Sub(i.GetEndTime().AsTime()) > returnsWithin
	})
	maps.DeleteFunc(t.lastHeard, func(_ string, last lastWord) bool { return now.Sub(last.at) > together })
}

// sort gives each present fault to the incident that it continues. The others wait for an incident.
func (t *Tracker) sort(all []fault, now time.Time) {
	owners, onsets := t.incidentsByKey(), t.onsets()
	waiting := map[string]*sighting{}
	for _, s := range t.waiting {
		waiting[s.key] = s
	}
	present := map[*tracked][]fault{}
	for _, f := range all {
		i := continuedBy(f, owners[f.key], now)
		var known bool
		if f.onset, known = onsets[f.phase()]; !known {
			f.onset = t.onsetOf(f, now)
		}
		if i != nil {
			present[i] = append(present[i], i.adopt(f))
		}
		s := waiting[f.key]
		switch {
		case s != nil && s.last.Equal(now): // a worse finding has this key
		case s != nil && s.leaves == i && (i == nil || s.signature == f.signature):
			s.see(f, now)
		case i == nil || i.isOtherCause(f, now):
			f.onset = t.onsetOf(f, now) // that of an incident is older
			if i != nil && len(usedServices(f.record)) > 0 {
				f.began, f.inDoubt = now, false // the time of the doubt stays in that incident
			}
			s = &sighting{fault: f, first: now, atFirst: f.origin, leaves: i}
			s.see(f, now)
			waiting[f.key], t.waiting = s, append(t.waiting, s)
		}
	}
	for _, i := range t.recent {
		if len(present[i]) != len(i.faults) {
			i.changed = now
		}
		i.faults = present[i]
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(s *sighting) bool {
		if s.last.Equal(now) {
			return false
		}
		s.miss(now)
		return !s.counts()
	})
}

// continuedBy returns the incident that a fault continues among those with its key, or nil. A symptom that has its own
// incident stays there, also when a newer one has the same node.
func continuedBy(f fault, owners []*tracked, now time.Time) *tracked {
	isOwn := func(i *tracked) bool { return i.goesOn() && i.hasOwnSymptom(now) && weight(f.cause) == 1 && i.knows(f) }
	if own := newest(owners, isOwn); own != nil {
		return own
	}
	return newest(owners, func(i *tracked) bool { return i.GetEndTime() == nil && i.continuesWith(f, now) })
}

// adopt returns a fault that continues an incident. An earlier leader may have known its effect already.
func (i *tracked) adopt(f fault) fault {
	if i.isInherited() && isActive(i.Incident) && lastPeriod(i.Incident).GetEffect().GetCode() != reasons.EffectUnknown {
		f.seen, f.inDoubt = time.Time{}, false
	}
	return f
}

// incidentsByKey returns the incidents that have each key, oldest first.
func (t *Tracker) incidentsByKey() map[string][]*tracked {
	byKey := map[string][]*tracked{}
	for _, i := range t.recent {
		for _, key := range i.GetKeys() {
			byKey[key] = append(byKey[key], i)
		}
		if len(i.signatures) == 0 { // an earlier leader has written it
			for _, cause := range i.GetCauses() {
				i.signatures[signatureOf(cause, t.nodes)] = true
			}
		}
	}
	return byKey
}

// phase names the time in which a fault has one onset. A sick node that goes silent gets a new one.
type phase struct {
	key      string
	isSilent bool
}

func (f fault) phase() phase { return phase{f.key, isSilence(f.cause)} }

// onsets returns those of the faults that the last status had.
func (t *Tracker) onsets() map[phase]onset {
	all := map[phase]onset{}
	for _, s := range t.waiting {
		if s.ended.IsZero() {
			all[s.phase()] = s.onset
		}
	}
	for _, i := range t.recent {
		for _, f := range slices.Backward(i.faults) {
			all[f.phase()] = f.onset
		}
	}
	return all
}

// newest returns the last of some incidents that matches, or nil.
func newest(all []*tracked, matches func(*tracked) bool) *tracked {
	for _, i := range slices.Backward(all) {
		if matches(i) {
			return i
		}
	}
	return nil
}
