package incident

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/moment"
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
}

// tracked is an incident as it is now.
type tracked struct {
	*v1.Incident
	// event is its newest event, or nil.
	event *v1.Event
	// faults are its present ones. changed is when their number last changed.
	faults  []fault
	changed time.Time
	// returned is when it last began again after its end.
	returned time.Time
}

// sighting says when a fault was seen.
type sighting struct {
	fault
	first, last time.Time
	// atFirst is what was known at first.
	atFirst *origin
}

// Learn takes note of events, oldest first. That includes those which [Tracker.Due] has asked for.
func (t *Tracker) Learn(events []*v1.Event) {
	for _, e := range slice.Filter(events, func(e *v1.Event) bool { return e.GetIncident() != nil }) {
		id := e.GetIncident().GetId()
		at := slices.IndexFunc(t.recent, func(i *tracked) bool { return i.GetId() == id })
		if at < 0 {
			at, t.recent = len(t.recent), append(t.recent, &tracked{})
		}
		i := t.recent[at]
		if i.changed.IsZero() { // an earlier leader has written it
			i.Incident = proto.CloneOf(e.GetIncident())
		}
		i.event, i.Version, t.lastID = e, e.GetIncident().GetVersion(), max(t.lastID, id)
	}
}

// NoLeader records a time in which nobody observed the cluster.
func (t *Tracker) NoLeader(from, until time.Time) {
	if until.Sub(from) < ShortestGap {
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
	t.recent = append(t.recent, &tracked{Incident: i, changed: now})
	return t.recent[len(t.recent)-1]
}

// Observe brings the incidents up to date with a status.
func (t *Tracker) Observe(s *v1.Status, now time.Time) {
	t.recent = slices.DeleteFunc(t.recent, func(i *tracked) bool {
		isWritten := i.GetEndTime() != nil && i.event.GetIncident().GetEndTime() != nil
		return isWritten && now.Sub(i.GetEndTime().AsTime()) > returnsWithin
	})
	present, others := t.known(faultsIn(s), now)
	for _, i := range t.recent {
		if len(present[i]) != len(i.faults) {
			i.changed = now
		}
		i.faults = present[i]
	}
	t.waiting = sightings(t.waiting, others, now)
	t.admit(now)

	// All findings about a service have its effect. It belongs to the incident that began last.
	var taken []*v1.Reason
	for _, i := range slices.Backward(t.recent) {
		if len(i.faults) > 0 {
			taken = append(taken, i.update(taken, now))
		} else if i.GetEndTime() == nil {
			i.quieten(now)
		}
	}
}

// known sorts faults into the incidents that are not over, and returns the others.
func (t *Tracker) known(all []fault, now time.Time) (present map[*tracked][]fault, others []fault) {
	owners := map[string]*tracked{}
	for _, i := range t.recent {
		for _, key := range i.GetKeys() {
			if i.GetEndTime() == nil {
				owners[key] = i
			}
		}
	}
	present = map[*tracked][]fault{}
	for _, f := range all {
		if i := owners[f.key]; i != nil && i.continuesWith(f, now) {
			present[i] = append(present[i], f)
		} else {
			others = append(others, f)
		}
	}
	return present, others
}

// sightings adds the present faults to earlier sightings. It drops those that have ended too soon to count.
func sightings(earlier []*sighting, present []fault, now time.Time) []*sighting {
	all, byKey := earlier, map[string]*sighting{}
	for _, s := range earlier {
		byKey[s.key] = s
	}
	for _, f := range present {
		if s := byKey[f.key]; s == nil {
			byKey[f.key] = &sighting{f, now, now, f.origin}
			all = append(all, byKey[f.key])
		} else if !s.last.Equal(now) { // otherwise a worse finding has this key
			s.fault, s.last = f, now
		}
	}
	return slices.DeleteFunc(all, func(s *sighting) bool { return !s.last.Equal(now) && !s.counts() })
}

// counts reports whether a fault has lasted long enough. A better known cause may shorten that time.
func (s *sighting) counts() bool {
	patience := s.patience()
	if s.cause.GetCode() == s.atFirst.cause.GetCode() {
		patience = s.atFirst.patience()
	}
	return s.last.Sub(s.first) >= patience
}

// admit gives an incident to each waiting fault that has lasted long enough.
func (t *Tracker) admit(now time.Time) {
	before, again := t.earlierIncidents()
	// A silent member is the first sign of its lost host, so that incident begins with it.
	hostIsLost := slices.ContainsFunc(t.waiting, func(s *sighting) bool { return s.counts() && isSilence(s.cause) })
	t.waiting = slices.DeleteFunc(t.waiting, func(s *sighting) bool {
		isFirstSign := hostIsLost && isOfMembers(s.cause)
		if !s.counts() && !isFirstSign {
			return false
		}
		i := t.beganWith(s)
		if earlier := before[s.key]; i == nil && earlier != nil {
			if now.Sub(s.first) < gather {
				return false
			}
			if again[earlier] && earlier.hasCauseLike(s.cause) {
				i, earlier.returned = earlier, s.first
			}
		}
		if i == nil {
			i = t.add(&v1.Incident{Kind: s.kind, StartTime: timestamppb.New(s.first)}, now)
		}
		if !isActive(i.Incident) {
			addCause(i.Incident, onlyAbout(s.atFirst.cause, strings.Fields(s.node)))
			setEffect(i.Incident, s.atFirst.effect, moment.Later(s.first, lastPeriod(i.Incident).GetEndTime().AsTime()))
		}
		i.faults, i.changed = append(i.faults, s.fault), now
		return true
	})
}

// earlierIncidents returns the last incident of each key, and those in which about the same nodes fail again.
// So the fault of one node and an outage of its whole store stay two incidents.
func (t *Tracker) earlierIncidents() (before map[string]*tracked, again map[*tracked]bool) {
	before, again = map[string]*tracked{}, map[*tracked]bool{}
	for _, i := range t.recent {
		for _, key := range i.GetKeys() {
			before[key] = i
		}
	}
	failing, shared := 0, map[*tracked]int{}
	for _, s := range t.waiting {
		if s.node != "" {
			failing++
			shared[before[s.key]]++
		}
	}
	for _, i := range t.recent {
		if len(i.GetNodes()) == 0 {
			again[i] = shared[i] == failing // a lost host is not the return of its member's fault
		} else {
			again[i] = 2*shared[i] > max(len(i.GetNodes()), failing)
		}
	}
	return before, again
}

// beganWith returns the incident that began together with a fault, or from which it may follow. It may return nil.
func (t *Tracker) beganWith(s *sighting) *tracked {
	for _, i := range slices.Backward(t.recent) {
		if i.GetKind() != s.kind || i.GetEndTime() != nil {
			continue
		}
		follows := weight(s.cause) == 0 && s.first.Sub(i.changed) < together
		began := i.GetStartTime().AsTime()
		if isFirstNode := s.node != "" && len(i.GetNodes()) == 0; !isFirstNode {
			began = moment.Later(began, i.returned)
		}
		if follows || s.first.Sub(began) < together {
			return i
		}
	}
	return nil
}
