package fsm

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Past says which nodes were up at a moment, and what they served.
type Past struct {
	Time time.Time
	// Oldest is the oldest moment that can be computed. It is nil before init.
	Oldest *timestamppb.Timestamp
	// Nodes has the nodes by id. Each has only its id, region, zone, state and assignments,
	// and a report for each service that was ready.
	Nodes map[string]*v1.Node
	// Revision is the number of the topology in force, or 0.
	Revision uint64
	// Broken has the services that had fewer ready nodes than their floor in force.
	Broken map[string]bool
	// Changes has the events of the last change at or before Time, newest first.
	Changes []*v1.Event
	// ChangeTimes are the times of all stored changes, newest first.
	ChangeTimes []*timestamppb.Timestamp
}

// At computes a past state from the present one: it undoes all events after a time. If the
// time is too far back, it returns the oldest state that it can compute.
func (s *State) At(t time.Time) *Past {
	p := &Past{Time: t, Nodes: make(map[string]*v1.Node, s.nodeCount), Revision: s.revision(), Broken: map[string]bool{}}
	if s.events.len() > 0 {
		if p.Oldest = s.events.at(0).GetTime(); t.Before(p.Oldest.AsTime()) {
			p.Time = p.Oldest.AsTime()
		}
	}
	for _, n := range s.Nodes() {
		then := &v1.Node{Id: n.GetId(), Region: n.GetRegion(), Zone: n.GetZone(), State: n.GetState()}
		for _, a := range n.GetAssignments() {
			then.Assignments = append(then.Assignments, assignmentIn(a.GetService(), assignmentState(a)))
			if node.CountsForFloor(n, a.GetService()) {
				then.Reports = append(then.Reports, servingReport(a.GetService()))
			}
		}
		p.Nodes[n.GetId()] = then
	}
	for service, f := range s.floors {
		p.Broken[service] = len(f.GetWhere()) == 0 && s.ready[service] < f.GetFloor()
	}
	for i := s.events.len() - 1; i >= 0; i-- {
		e := s.events.at(i)
		undo := undoFunc(e)
		if undo == nil {
			continue
		}
		if n := len(p.ChangeTimes); n == 0 || !p.ChangeTimes[n-1].AsTime().Equal(e.GetTime().AsTime()) {
			p.ChangeTimes = append(p.ChangeTimes, e.GetTime())
		}
		switch {
		case e.GetTime().AsTime().After(p.Time):
			undo(p)
		case len(p.Changes) == 0 || p.Changes[0].GetTime().AsTime().Equal(e.GetTime().AsTime()):
			p.Changes = append(p.Changes, e)
		}
	}
	return p
}

// undoFunc returns a function that undoes an event. It returns nil if the event affects no
// field of Past.
func undoFunc(e *v1.Event) func(*Past) {
	switch kind := e.GetKind(); {
	case kind == EventTopologyApplied, kind == EventTopologyRolledBack:
		return func(p *Past) { p.Revision = e.GetRevision() - 1 }
	case kind == EventFloorBroken, kind == EventFloorRestored:
		if e.GetMessage().GetArgs()["part"] != "" {
			return nil
		}
		return func(p *Past) { p.Broken[e.GetService()] = kind == EventFloorRestored }
	case kind == EventServiceReady, kind == EventServiceNotReady:
		return func(p *Past) { p.setReady(e.GetNode(), e.GetService(), kind == EventServiceNotReady) }
	case strings.HasPrefix(kind, "assignment."):
		return func(p *Past) { p.assign(e.GetNode(), e.GetService(), e.GetBefore()) }
	case kind == EventNodeRegistered && e.GetBefore() == "":
		return func(p *Past) { delete(p.Nodes, e.GetNode()) }
	case kind == EventNodeRenamed:
		return func(p *Past) { p.rename(e) }
	case e.GetBefore() != "":
		return func(p *Past) { p.setState(e) }
	}
	return nil
}

// setState gives a node the state that it had before an event. If the event removed the
// node, setState adds the node again.
func (p *Past) setState(e *v1.Event) {
	n := p.Nodes[e.GetNode()]
	if n == nil {
		place := e.GetMessage().GetArgs()
		n = &v1.Node{Id: e.GetNode(), Region: place["region"], Zone: place["zone"]}
		p.Nodes[e.GetNode()] = n
	}
	n.State = v1.NodeState(v1.NodeState_value["NODE_STATE_"+strings.ToUpper(e.GetBefore())])
}

// rename gives the services of a node back to its old name.
func (p *Past) rename(e *v1.Event) {
	p.setState(e)
	if now := p.Nodes[e.GetMessage().GetArgs()["name"]]; now != nil {
		p.Nodes[e.GetNode()].Assignments, now.Assignments = now.GetAssignments(), nil
	}
}

func (p *Past) assign(node, service, before string) {
	n := p.Nodes[node]
	if n == nil {
		return
	}
	i, found := slices.BinarySearchFunc(n.GetAssignments(), service, func(a *v1.Assignment, service string) int { return strings.Compare(a.GetService(), service) })
	if found {
		n.Assignments = slices.Delete(n.Assignments, i, i+1)
	}
	if before != "" {
		n.Assignments = slices.Insert(n.Assignments, i, assignmentIn(service, before))
	}
}

func (p *Past) setReady(node, service string, ready bool) {
	n := p.Nodes[node]
	if n == nil {
		return
	}
	n.Reports = slices.DeleteFunc(n.Reports, func(r *v1.ServiceReport) bool { return r.GetService() == service })
	if ready {
		n.Reports = append(n.Reports, servingReport(service))
	}
}

func servingReport(service string) *v1.ServiceReport {
	return &v1.ServiceReport{Service: service, State: v1.ServiceState_SERVICE_STATE_SERVING}
}

const stateStandIn = "stand_in"

// assignmentState returns the state of an assignment for Event.Before: "serving",
// "draining" or "stand_in". It returns "" for nil.
func assignmentState(a *v1.Assignment) string {
	switch {
	case a == nil:
		return ""
	case a.GetStandIn() && a.GetWanted() == v1.Wanted_WANTED_SERVING:
		return stateStandIn
	}
	return enum.Word(a.GetWanted())
}

// assignmentIn is the inverse of assignmentState: it builds an assignment from a state.
func assignmentIn(service, held string) *v1.Assignment {
	a := &v1.Assignment{Service: service, Wanted: v1.Wanted_WANTED_SERVING, StandIn: held == stateStandIn}
	if held == enum.Word(v1.Wanted_WANTED_DRAINING) {
		a.Wanted = v1.Wanted_WANTED_DRAINING
	}
	return a
}
