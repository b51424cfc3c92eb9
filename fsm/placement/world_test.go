package placement

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// failer is implemented by testing.TB and by rapid.T.
type failer interface {
	Helper()
	Fatal(...any)
	Fatalf(string, ...any)
}

// world is a simulated cluster over time. It applies each target at once, and new
// services serve at once.
type world struct {
	t      failer
	top    *v1.Topology
	nodes  []*v1.Node
	floors map[string]uint32
	parts  []Part
	now    time.Time
	frozen map[string]bool // nodes that a freeze covers
	freed  bool            // the last step removed a service that had failed
}

// newWorld returns a cluster that serves a topology on nodes that are all up. Every
// service in a pool has the floor 1.
func newWorld(t failer, top *v1.Topology, nodes []*v1.Node) *world {
	t.Helper()
	if top.Policy == nil {
		top.Policy = &v1.Policy{}
	}
	for _, d := range []struct {
		at    **durationpb.Duration
		value time.Duration
	}{
		{&top.Policy.DownAfter, 10 * time.Second}, {&top.Policy.ReplaceAfter, 5 * time.Minute}, {&top.Policy.ReturnAfter, time.Minute},
	} {
		if *d.at == nil {
			*d.at = durationpb.New(d.value)
		}
	}
	w := &world{t: t, top: top, nodes: nodes, floors: map[string]uint32{}, frozen: map[string]bool{}, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, p := range top.Pools {
		for _, s := range p.Services {
			w.floors[s] = 1
		}
	}
	w.apply(w.place())
	w.pass(time.Hour)
	return w
}

func (w *world) place() *Target {
	w.t.Helper()
	target, err := Place(View{
		Topology: w.top, Nodes: w.nodes, Now: w.now, Floors: w.floors, Parts: w.parts,
		Frozen: func(n *v1.Node) bool { return w.frozen[n.GetId()] },
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return target
}

// step computes a target and applies it.
func (w *world) step() *Target {
	w.t.Helper()
	w.freed = false
	target := w.place()
	w.apply(target)
	return target
}

// apply changes the records as a complete rollout would. On a node that is down, only
// the slots change.
func (w *world) apply(target *Target) {
	wanted, standIns := target.Wanted(w.top), target.StandInServices()
	for i, n := range w.nodes {
		n = proto.CloneOf(n)
		w.nodes[i] = n
		slots, standIns := wanted[n.Id], standIns[n.Id]
		var set []*v1.Assignment
		for _, a := range n.Assignments {
			pool, kept := slots[a.Service]
			standIn, isStandIn := standIns[a.Service]
			switch {
			case kept && (n.State != v1.NodeState_NODE_STATE_DOWN || pool == a.Pool):
				a.Pool, a.StandIn, a.Wanted = pool, false, v1.Wanted_WANTED_SERVING
			case n.State == v1.NodeState_NODE_STATE_DOWN:
				a.StandIn = a.StandIn || !kept
			case isStandIn:
				a.Pool, a.StandIn, a.Wanted = standIn, true, v1.Wanted_WANTED_SERVING
			default:
				if node.Report(n, a.Service).GetState() != v1.ServiceState_SERVICE_STATE_SERVING {
					w.backoff(n, a.Service)
				}
				continue
			}
			set = append(set, a)
		}
		n.Assignments = set
		if n.State == v1.NodeState_NODE_STATE_UP && !n.Settings.Cordoned {
			for _, want := range []map[string]string{slots, standIns} {
				for service, pool := range want {
					if node.Assignment(n, service) == nil {
						n.Assignments = append(n.Assignments, &v1.Assignment{
							Service: service, Node: n.Id, Pool: pool, Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: timestamppb.New(w.now),
							StandIn: slots[service] == "",
						})
					}
				}
			}
		}
		slices.SortFunc(n.Assignments, func(a, b *v1.Assignment) int { return strings.Compare(a.Service, b.Service) })
		for _, a := range n.Assignments {
			if n.State != v1.NodeState_NODE_STATE_DOWN && node.Report(n, a.Service) == nil {
				w.report(n, a.Service, v1.ServiceState_SERVICE_STATE_SERVING)
			}
		}
		n.Reports = slices.DeleteFunc(n.Reports, func(r *v1.ServiceReport) bool { return node.Assignment(n, r.Service) == nil })
		effect.KeepMailboxes(n)
	}
}

func (w *world) report(n *v1.Node, service string, state v1.ServiceState) {
	n.Reports = slices.DeleteFunc(n.Reports, func(r *v1.ServiceReport) bool { return r.Service == service })
	n.Reports = append(n.Reports, &v1.ServiceReport{Service: service, State: state, ChangeTime: timestamppb.New(w.now)})
	if state == v1.ServiceState_SERVICE_STATE_SERVING {
		n.Backoffs = slices.DeleteFunc(n.Backoffs, func(t *v1.Backoff) bool { return t.Service == service })
	}
}

// backoff adds a backoff for a service that was removed before it became ready.
func (w *world) backoff(n *v1.Node, service string) {
	w.freed = true
	for _, t := range n.Backoffs {
		if t.Service == service {
			t.Failures, t.LastFailureTime = t.Failures+1, timestamppb.New(w.now)
			return
		}
	}
	n.Backoffs = append(n.Backoffs, &v1.Backoff{Service: service, Failures: 1, LastFailureTime: timestamppb.New(w.now)})
}

func (w *world) pass(d time.Duration) { w.now = w.now.Add(d) }

// node replaces a record with a copy that may be changed, and returns it.
func (w *world) node(id string) *v1.Node {
	w.t.Helper()
	for i, n := range w.nodes {
		if n.Id == id {
			w.nodes[i] = proto.CloneOf(n)
			return w.nodes[i]
		}
	}
	w.t.Fatalf("no node %s", id)
	return nil
}

// kill marks nodes as down.
func (w *world) kill(ids ...string) {
	w.t.Helper()
	for _, id := range ids {
		n := w.node(id)
		n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(w.now)
	}
}

// revive marks nodes as up again. They serve all their services.
func (w *world) revive(ids ...string) {
	w.t.Helper()
	for _, id := range ids {
		n := w.node(id)
		if n.ReturnTime != nil && w.now.Sub(n.ReturnTime.AsTime()) > time.Hour {
			n.Flaps = 0
		}
		n.State, n.StateChangeTime, n.ReturnTime = v1.NodeState_NODE_STATE_UP, timestamppb.New(w.now), timestamppb.New(w.now)
		n.Flaps++
	}
}

func (w *world) drain(id string) {
	w.t.Helper()
	w.node(id).Settings.Drain = &v1.NodeDrain{CreateTime: timestamppb.New(w.now)}
}

// standInsOf returns the stand-ins of a target as "node-6: webdav for files; …".
func standInsOf(target *Target) string {
	var out []string
	for _, l := range target.StandIns {
		out = append(out, fmt.Sprintf("%s: %s for %s", l.Node, l.Service, l.Pool))
	}
	return strings.Join(out, "; ")
}

// sets returns the services of each node as text, with stand-ins in brackets.
func (w *world) sets() string {
	var b strings.Builder
	for _, n := range w.nodes {
		fmt.Fprintf(&b, "%s:", n.Id)
		for _, a := range n.Assignments {
			if a.StandIn {
				fmt.Fprintf(&b, " (%s@%s)", a.Service, a.Pool)
			} else {
				fmt.Fprintf(&b, " %s@%s", a.Service, a.Pool)
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

func reasonOf(target *Target, node, service string) string {
	for _, l := range target.StandIns {
		if l.Node == node && l.Service == service {
			return reasons.Key(l.Reason)
		}
	}
	return ""
}

// matchesSomePool reports whether a node meets the conditions for a stand-in: it matches
// the `where` of a pool with the service, without regard to its place.
func (w *world) matchesSomePool(n *v1.Node, service string) bool {
	return slices.ContainsFunc(w.top.Pools, func(p *v1.Pool) bool {
		egress := p.Where["egress"]
		return slices.Contains(p.Services, service) && (egress == nil || slices.Contains(egress.Values, n.Labels["egress"]))
	})
}
