package judge

import (
	"testing"
	"time"
)

func (b *builder) tells(all ...Incident) *builder {
	b.h.Incidents = all
	return b
}

func TestFailingClientsLieInAnIncident(t *testing.T) {
	failing := func(start, end int64) *builder {
		return newBuilder().looks(1, 60, 0, nodes([]State{Closed})).tells(Incident{Start: time.Unix(start, 0), End: time.Unix(end, 0)})
	}
	failing(8, 55).breaks(t)
	failing(20, 60).breaks(t, "incidents/no-node")
	failing(1, 40).breaks(t, "incidents/no-node")
}

func TestALongTimeWithoutALeaderIsUnknown(t *testing.T) {
	leaderless := func() *builder {
		return newBuilder().looks(1, 25, 1, func(l *Observation) { l.Leader = false }).look(26, 1, nil)
	}
	leaderless().tells(Incident{Unknown: true}).breaks(t)
	leaderless().tells(Incident{}).breaks(t, "incidents/no-leader")
}
