package whatif_test

import (
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/placement"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// restarts returns the other services that a move restarts: those that share a
// daemon with the service that starts or stops.
func (w *world) restarts(n *v1.Node, m *v1.Move) (mates []string) {
	switch m.GetAction() {
	case v1.Action_ACTION_START, v1.Action_ACTION_STOP:
	case v1.Action_ACTION_UNDRAIN:
		if w.reported(n, m.GetService()) != v1.ServiceState_SERVICE_STATE_STOPPED {
			return nil
		}
	default:
		return nil
	}
	group := ""
	for _, c := range n.GetClaims().GetServices() {
		if c.GetName() == m.GetService() {
			group = c.GetDaemon()
		}
	}
	for _, c := range n.GetClaims().GetServices() {
		if group != "" && c.GetDaemon() == group && c.GetName() != m.GetService() {
			mates = append(mates, c.GetName())
		}
	}
	return mates
}

func (w *world) do(n *v1.Node, m *v1.Move) {
	i := slices.IndexFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return a.GetService() == m.GetService() })
	if i < 0 {
		if m.GetAction() != v1.Action_ACTION_START {
			w.t.Fatalf("%v of what is not assigned", m)
		}
		n.Assignments = append(n.Assignments, &v1.Assignment{Service: m.GetService(), Node: n.GetId()})
		slices.SortFunc(n.Assignments, func(a, b *v1.Assignment) int { return placement.Compare(a.GetService(), b.GetService()) })
		i = slices.IndexFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return a.GetService() == m.GetService() })
	}
	a := n.Assignments[i]
	a.Reason, a.Revision = m.GetReason(), w.revision
	switch m.GetAction() {
	case v1.Action_ACTION_START, v1.Action_ACTION_CHANGE_POOL:
		if a.GetWanted() != v1.Wanted_WANTED_SERVING {
			a.Wanted, a.ChangeTime = v1.Wanted_WANTED_SERVING, w.stamp()
			w.report(n, m.GetService(), v1.ServiceState_SERVICE_STATE_STARTING)
		}
		a.Pool, a.StandIn = m.GetPool(), m.GetStandIn()
	case v1.Action_ACTION_UNDRAIN:
		a.Wanted, a.Pool, a.ChangeTime = v1.Wanted_WANTED_SERVING, m.GetPool(), w.stamp()
		w.report(n, m.GetService(), v1.ServiceState_SERVICE_STATE_STARTING)
	case v1.Action_ACTION_DRAIN:
		a.Wanted, a.ChangeTime = v1.Wanted_WANTED_DRAINING, w.stamp()
		for _, s := range w.top.GetServices() {
			if s.GetName() == m.GetService() {
				a.DrainTimeout = s.GetDrainTimeout()
			}
		}
		if w.reported(n, m.GetService()) == v1.ServiceState_SERVICE_STATE_SERVING {
			w.report(n, m.GetService(), v1.ServiceState_SERVICE_STATE_DRAINING)
		}
	case v1.Action_ACTION_STOP:
		n.Assignments = slices.Delete(n.Assignments, i, i+1)
		w.report(n, m.GetService(), v1.ServiceState_SERVICE_STATE_STOPPED)
	default:
		w.t.Fatalf("a move of no known action: %v", m)
	}
	n.Generation++
	n.ReportedGeneration = n.Generation
}

// settle lets the agents complete their starts and drains, and reports whether
// anything changed.
func (w *world) settle() bool {
	changed := false
	for _, n := range w.nodes {
		for _, a := range n.GetAssignments() {
			state := w.reported(n, a.GetService())
			switch {
			case w.poweredOff[n.GetId()]:
			case a.GetWanted() == v1.Wanted_WANTED_DRAINING && state == v1.ServiceState_SERVICE_STATE_DRAINING:
				w.report(n, a.GetService(), v1.ServiceState_SERVICE_STATE_DRAINED)
				changed = true
			case a.GetWanted() == v1.Wanted_WANTED_SERVING && state != v1.ServiceState_SERVICE_STATE_SERVING && !w.broken[[2]string{n.GetId(), a.GetService()}]:
				w.report(n, a.GetService(), v1.ServiceState_SERVICE_STATE_SERVING)
				effect.KeepMailboxes(n)
				changed = true
			}
		}
	}
	w.advance()
	return changed
}

func (w *world) wanted(n *v1.Node, service string) v1.Wanted {
	for _, a := range n.GetAssignments() {
		if a.GetService() == service {
			return a.GetWanted()
		}
	}
	return v1.Wanted_WANTED_UNSPECIFIED
}

func (w *world) reported(n *v1.Node, service string) v1.ServiceState {
	for _, r := range n.GetReports() {
		if r.GetService() == service {
			return r.GetState()
		}
	}
	return v1.ServiceState_SERVICE_STATE_UNSPECIFIED
}

func (w *world) report(n *v1.Node, service string, state v1.ServiceState) {
	for _, r := range n.GetReports() {
		if r.GetService() == service {
			if r.State != state {
				r.State, r.ChangeTime = state, w.stamp()
			}
			return
		}
	}
	n.Reports = append(n.Reports, &v1.ServiceReport{Service: service, State: state, ChangeTime: w.stamp()})
}

// fail stops hosts. Roster only sees that they are silent, and does not mark them
// down yet.
func (w *world) fail(ids []string) {
	for _, id := range ids {
		n := w.node(id)
		w.poweredOff[id] = true
		n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_SUSPECT, w.stamp()
	}
}

// comeBack starts hosts again, with the services that they had.
func (w *world) comeBack(ids []string) {
	for _, id := range ids {
		n := w.node(id)
		delete(w.poweredOff, id)
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			if last := n.GetReturnTime(); last == nil || w.now.Sub(last.AsTime()) > time.Hour {
				n.Flaps = 0
			}
			n.Flaps++
			n.ReturnTime = w.stamp()
		}
		n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_UP, w.stamp()
	}
	w.guard()
}

// pass lets time go by, and marks nodes down that have been silent for too long.
func (w *world) pass(d time.Duration) {
	w.now = w.now.Add(d)
	for _, id := range slices.Sorted(maps.Keys(w.poweredOff)) {
		n := w.node(id)
		if n.GetState() == v1.NodeState_NODE_STATE_SUSPECT && w.now.Sub(n.GetStateChangeTime().AsTime()) >= w.top.GetPolicy().GetDownAfter().AsDuration() {
			n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, w.stamp()
		}
	}
	w.guard()
}

// set changes a node's settings, as an operator would: drain, undrain, cordon or
// uncordon.
func (w *world) set(id, what string) {
	n := w.node(id)
	n.Settings = proto.CloneOf(n.GetSettings())
	switch what {
	case "drain":
		n.Settings.Drain = &v1.NodeDrain{CreateTime: timestamppb.New(w.now)}
	case "undrain":
		n.Settings.Drain = nil
	case "cordon", "uncordon":
		n.Settings.Cordoned = what == "cordon"
	}
	w.open = w.open || strings.HasSuffix(what, "drain")
}

// works makes a service on a host work or fail.
func (w *world) works(id, service string, well bool) {
	n := w.node(id)
	if well {
		delete(w.broken, [2]string{id, service})
		return
	}
	w.broken[[2]string{id, service}] = true
	if node.CountsForFloor(n, service) {
		w.report(n, service, v1.ServiceState_SERVICE_STATE_FAILING)
	}
}
