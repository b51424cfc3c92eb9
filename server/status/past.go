package status

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

const (
	mostChanges     = 10
	mostChangeTimes = 500
)

// Past returns the answer to GetPastStatus.
func Past(state *fsm.State, r *v1.GetPastStatusRequest, now time.Time) *v1.GetPastStatusResponse {
	at := now
	if r.GetTime() != nil && r.GetTime().AsTime().Before(now) {
		at = r.GetTime().AsTime()
	}
	past := state.At(at)
	answer := &v1.GetPastStatusResponse{Status: pastStatus(state, past), OldestTime: past.Oldest, Changes: slices.Clone(past.Changes)}
	slices.Reverse(answer.Changes)
	answer.Changes = answer.Changes[:min(len(answer.Changes), mostChanges)]
	from := moment.Later(past.Oldest.AsTime(), r.GetStartTime().AsTime())
	for _, change := range slices.Backward(past.ChangeTimes) {
		switch t := change.AsTime(); {
		case t.Before(past.Time):
			answer.PreviousChangeTime = change
		case t.After(past.Time) && answer.NextChangeTime == nil:
			answer.NextChangeTime = change
		}
		if !change.AsTime().Before(from) {
			answer.ChangeTimes = append(answer.ChangeTimes, change)
		}
	}
	answer.ChangeTimes = thinned(answer.GetChangeTimes(), now.Sub(from)/mostChangeTimes)
	return answer
}

// thinned drops each time that is less than gap after the last kept time. It does nothing
// if there are at most mostChangeTimes times.
func thinned(times []*timestamppb.Timestamp, gap time.Duration) []*timestamppb.Timestamp {
	if len(times) <= mostChangeTimes {
		return times
	}
	var last time.Time
	return slices.DeleteFunc(times, func(t *timestamppb.Timestamp) bool {
		if t.AsTime().Sub(last) < gap {
			return true
		}
		last = t.AsTime()
		return false
	})
}

func pastStatus(state *fsm.State, past *fsm.Past) *v1.Status {
	s := &v1.Status{Cluster: state.Cluster().GetName(), Time: timestamppb.New(past.Time), Services: map[string]*v1.ServiceStatus{}}
	var effective *v1.Topology
	if past.Revision != 0 {
		s.Topology = &v1.StatusTopology{Revision: past.Revision}
		if kept := state.Revision(past.Revision).GetTopology(); kept != nil {
			s.Topology.Name, s.Topology.Model, effective = kept.GetName(), topology.Model(kept), topology.Effective(kept)
		}
	}
	nodes := slices.SortedFunc(maps.Values(past.Nodes), byID)
	s.Nodes = nodeRows(nodes, nil, past.Time)
	countServices(s, effective, nodes)
	for name, service := range s.GetServices() {
		service.FloorInForce = service.GetFloor()
		if !past.Broken[name] {
			service.FloorInForce = min(service.GetFloor(), service.GetReady())
		}
	}
	return s
}
