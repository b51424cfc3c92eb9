package fsm

import (
	"errors"
	"fmt"
	"sort"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// eventOverhead is the assumed size, in bytes, of the fields that eventSize does not
// measure, such as the message and the reason. Their real size must not decide which events
// are stored, because it may differ between builds.
const eventOverhead = 512

// eventSize returns the size of an event as it counts towards
// limits.eventBytes. The result must be the same in every build.
func eventSize(e *v1.Event) int {
	return eventOverhead + len(e.GetKind()) + len(e.GetActor()) + len(e.GetRequestId()) + len(e.GetNode()) + len(e.GetService()) +
		len(e.GetPool()) + len(e.GetMember()) + incidentSize(e.GetIncident())
}

// emit records an event of the current command. The caller sets the fields that
// say what the event is about.
func (d *draft) emit(e *v1.Event) {
	e.Index, e.Ordinal, e.Time = d.index, d.ordinal, d.env.GetTime()
	if e.GetMessage() == nil {
		e.Message = reasons.OfEvent(e.GetKind())
	}
	e.Actor, e.RequestId = d.env.GetCaller(), d.env.GetRequestId()
	d.ordinal++
	d.events.push(e)
	d.eventBytes += eventSize(e)
}

// trimEvents deletes the oldest events until the limits are met. It deletes all events of a
// Raft entry together, so that a reader never gets only some of them. Events about
// operators' actions move to d.audit, where the many events that agents cause cannot
// displace them.
func (d *draft) trimEvents() {
	for d.events.len() > 0 {
		oldest := d.events.at(0)
		over := d.events.len() > d.limits.events || d.eventBytes > d.limits.eventBytes
		if !over && oldest.GetIndex() != d.eventsDropped {
			return
		}
		d.events.pop()
		d.eventBytes -= eventSize(oldest)
		d.eventsDropped = oldest.GetIndex()
		if byOperator(oldest) {
			d.audit.push(oldest)
		}
		if d.audit.len() > d.limits.audit {
			d.audit.pop()
		}
	}
}

// Time returns the leader's time at the newest event, or the zero time if there
// are no events. It is the same on all members and never goes back.
func (s *State) Time() time.Time {
	if s.events.len() == 0 {
		return time.Time{}
	}
	return s.events.at(s.events.len() - 1).GetTime().AsTime()
}

// Later returns the later of clock and s.Time(). The leader's clock may be ahead of this
// member's. By its own clock, the member could then treat an expired freeze, for example,
// as still in force.
func (s *State) Later(clock time.Time) time.Time {
	if written := s.Time(); written.After(clock) {
		return written
	}
	return clock
}

// noteAccess records an event: a snapshot was saved, a user was created, a call was
// refused, or a join was repeated. It changes nothing else.
func (d *draft) noteAccess(c *storev1.NoteAccess) *storev1.Result {
	switch kind := c.GetKind(); {
	case kind == EventSnapshotSaved, kind == EventUserCreated, kind == EventAccessRefused:
	case kind == EventTokenRepeated && d.since(schema.Second):
	default:
		return invalid(fmt.Errorf("%.80q is not a known kind of access", kind))
	}
	d.emit(&v1.Event{Kind: c.GetKind(), Message: reasons.OfEvent(c.GetKind(), "address", clip(c.GetAddress()), "subject", clip(c.GetSubject()))})
	return &storev1.Result{Changed: true}
}

// ErrCompacted says that some events after the requested index are no longer
// stored.
var ErrCompacted = errors.New("events after that index are no longer kept")

// Events returns the first events after an index, oldest first. It returns at
// most limit events (0 means all), but always all events of an entry. With
// after 0, it begins at the oldest stored event. oldest is the index of the
// oldest stored event, or 0. If events after the index were deleted, it returns
// ErrCompacted.
func (s *State) Events(after uint64, limit int) (events []*v1.Event, oldest uint64, err error) {
	j := s.events
	if oldest, err = s.keptAfter(after); err != nil {
		return nil, oldest, err
	}
	from := sort.Search(j.len(), func(i int) bool { return j.at(i).GetIndex() > after })
	for i := from; i < j.len(); i++ {
		e := j.at(i)
		if limit > 0 && len(events) >= limit && e.GetIndex() != events[len(events)-1].GetIndex() {
			break
		}
		events = append(events, e)
	}
	return events, oldest, nil
}

// keptAfter returns the index of the oldest stored event. If events after the
// given index were deleted, it returns ErrCompacted.
func (s *State) keptAfter(after uint64) (oldest uint64, err error) {
	if s.events.len() > 0 {
		oldest = s.events.at(0).GetIndex()
	}
	if after != 0 && after < s.eventsDropped {
		return oldest, fmt.Errorf("read events after %d: %w; the oldest is at index %d", after, ErrCompacted, oldest)
	}
	return oldest, nil
}

// EventsCompleteSince returns the time from which all events are still stored, or nil if
// none was deleted yet. Older events are stored only if they are about operators' actions.
func (s *State) EventsCompleteSince() *timestamppb.Timestamp {
	if s.eventsDropped == 0 || s.events.len() == 0 {
		return nil
	}
	return s.events.at(0).GetTime()
}

// LastEvents returns up to limit events after an index, newest first. If keep is not nil,
// it filters the events. With after 0, the result may also have older events about
// operators' actions, which are stored longer. LastEvents returns ErrCompacted in the same
// case as Events.
func (s *State) LastEvents(after uint64, limit int, keep func(*v1.Event) bool) (events []*v1.Event, oldest uint64, err error) {
	if oldest, err = s.keptAfter(after); err != nil {
		return nil, oldest, err
	}
	for _, j := range []journal[*v1.Event]{s.events, s.audit} {
		for i := j.len() - 1; i >= 0 && len(events) < limit; i-- {
			e := j.at(i)
			if e.GetIndex() <= after {
				break
			}
			if keep == nil || keep(e) {
				events = append(events, e)
			}
		}
	}
	return events, oldest, nil
}
