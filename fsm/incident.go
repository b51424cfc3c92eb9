package fsm

import (
	"errors"
	"fmt"

	"roster/proto/duration"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// maxIncidentParts limits the causes, periods and obstacles of an incident together.
const maxIncidentParts = 64

// noteIncident emits the event of an incident. An incident that is over when it is first noted gets two.
func (d *draft) noteIncident(c *storev1.NoteIncident) *storev1.Result {
	i := c.GetIncident()
	if i.GetId() == 0 || !i.GetStartTime().IsValid() || len(i.GetCauses()) == 0 || len(i.GetPeriods()) == 0 {
		return invalid(errors.New("an incident needs an id, a start time, a cause and a period"))
	}
	if parts := len(i.GetCauses()) + len(i.GetPeriods()) + len(i.GetObstacles()); parts > maxIncidentParts {
		return invalid(fmt.Errorf("the incident has %d parts; at most %d", parts, maxIncidentParts))
	}
	emit := func(kind string, why *v1.Reason, args ...string) {
		args = append(args, "incident", reasons.Number(i.GetId()), "planned", reasons.Flag(i.GetKind() == v1.IncidentKind_INCIDENT_KIND_PLANNED))
		d.emit(&v1.Event{Kind: kind, Message: reasons.OfEvent(kind, args...), Reason: why, Incident: i})
	}
	cause := i.GetCauses()[0]
	if c.GetBegins() {
		emit(eventIncidentBegan, cause, "again", reasons.Flag(i.GetOccurrences() > 1))
	}
	switch {
	case i.GetEndTime() != nil:
		emit(eventIncidentEnded, cause, "duration", duration.Seconds(i.GetEndTime().AsTime().Sub(i.GetStartTime().AsTime())))
	case c.GetBegins():
	case c.GetWorsens():
		emit(eventIncidentWorsened, cause)
	default:
		emit(eventIncidentChanged, presentEffect(i))
	}
	return &storev1.Result{Changed: true}
}

// presentEffect returns what users notice now, or nil while the incident is quiet.
func presentEffect(i *v1.Incident) *v1.Reason {
	last := i.GetPeriods()[len(i.GetPeriods())-1]
	if last.GetEndTime() != nil {
		return nil
	}
	return last.GetEffect()
}

// incidentSize returns what an incident adds to the result of eventSize.
func incidentSize(i *v1.Incident) int {
	size := eventOverhead * (len(i.GetCauses()) + len(i.GetPeriods()) + len(i.GetObstacles()))
	for _, key := range i.GetKeys() {
		size += 4 * len(key) // its node is also among the nodes, in a cause, and in the event's reason
	}
	return size
}
