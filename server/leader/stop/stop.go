// Package stop answers "may these nodes stop?". ok-to-stop, drain, the page, and the plan and the
// grants of a maintenance all ask it. The answer covers floors, the last node of each store, the
// nodes that keep clients from sick ones, the members' quorum, queued mail, load, and daemons that
// would not start again.
//
// The package must not know who asks, or what follows from the answer. It changes no message.
// Begin reading at [Site.Check].
package stop

import (
	"slices"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
)

// Site has the facts about one cluster at one moment. Its functions are called only if the answer
// needs them. Members are named by id.
type Site struct {
	Cluster     *whatif.Cluster
	Maintenance *v1.Maintenance
	Voters      []string
	// Unavailable returns the members that do not answer, or lack committed entries.
	Unavailable func() []string
	// On returns the members on the hosts of nodes.
	On func(...*v1.Node) []string
	// Figures may be nil. The answer then has no warnings about load.
	Figures scale.Figures
}

// Question names what would stop at the same time.
type Question struct {
	Nodes []string
	// Members stop too, besides those on the hosts of the nodes.
	Members []string
	// HostsStay means that only the daemons of the nodes stop.
	HostsStay bool
	// Drain means that the nodes are drained first. Other nodes then start their services, and
	// sessions and queues end. The other drained nodes and their hosts count as stopped.
	Drain bool
	// AllowStop accepts the outages of the answer.
	AllowStop bool
	// KeepQueue accepts that queued mail waits until the nodes return.
	KeepQueue bool
	// InPlace means that the nodes go on serving, and stop only if the work on them goes wrong. They keep
	// their mail and their users.
	InPlace bool
	// Remove means that the hosts are drained, and then leave the cluster with their members. It needs Drain.
	Remove bool
}

// Answer says yes if Against is empty.
type Answer struct {
	Against []*v1.Reason
	// Notes say what is kept, and what is accepted.
	Notes []*v1.Reason
	// Warnings name the pools that would be above their target, the nodes that would not return, the
	// users that move, the services that lose their only node, and a maintenance's command on the nodes.
	Warnings []*v1.Reason
	// Ready counts the nodes that would be ready, by service.
	Ready map[string]uint32
	// Members are those that would stop.
	Members []string
}

// Check answers a question. The error wraps whatif.ErrUnknownNode.
func (s Site) Check(q Question) (Answer, error) {
	ids := slices.Compact(slices.SortedFunc(slices.Values(q.Nodes), placement.Compare))
	asked := slice.Filter(s.Cluster.Nodes, func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) })
	nodes, floors, waiting := s.Cluster.Nodes, s.Cluster.Floors, findAwaited(s.Cluster, ids)
	if !q.Drain { // a drain waits for the proof of such a node by itself
		nodes = s.withoutChanging(ids)
	}
	check, err := waiting.checkStop(nodes, floors, ids, q.AllowStop)
	if err != nil {
		return Answer{}, err
	}
	a, dns := Answer{Warnings: s.warnings(s.Cluster.Nodes, ids)}, s.Cluster.Topology.GetDns()
	hasOutage := len(Outages(check.Reasons)) > 0 || len(GivenUp(check.Reasons)) > 0
	if q.Drain && (!check.OK || hasOutage || len(lastInDNS(dns, nodes, floors, ids)) > 0 || len(a.Warnings) > 0 || othersDrain(nodes, ids)) {
		nodes, floors = withReplacements(s.Cluster, ids)
		check, _ = waiting.checkStop(nodes, floors, ids, q.AllowStop) // it has the same nodes
		gradeSpares(check.Reasons, s.Cluster.Nodes)
		a.Warnings = s.warnings(nodes, ids)
	}
	a.Ready = check.Ready
	for _, why := range check.Reasons {
		if why.GetCode() == reasons.OnlyNodeLeaves {
			a.Warnings = append(a.Warnings, why)
			continue
		}
		accepted := q.AllowStop && maintenance.IsOutage(why)
		drainWaits := q.Drain && why.GetCode() == reasons.ServiceStays                        // for the first check of another node
		taskWaits := q.InPlace && slices.Contains(background.All(), why.GetArgs()["service"]) // that fails no client
		a.add(check.OK || accepted || drainWaits || taskWaits, why)
	}
	a.add(q.AllowStop, lastInDNS(dns, nodes, floors, ids)...)
	if !q.HostsStay {
		a.Members = slices.Compact(slices.Sorted(slices.Values(append(s.membersOn(asked), q.Members...))))
		if q.Remove {
			s.checkRemovalOfMembers(&a, ids)
		} else {
			a.add(s.quorum(a.Members, ids, q.Drain))
		}
	}
	slices.SortFunc(asked, func(x, y *v1.Node) int { return placement.Compare(x.GetId(), y.GetId()) })
	for _, n := range asked {
		s.checkNode(&a, n, q)
	}
	return a, nil
}

// withoutChanging returns the nodes, except those other than ids whose daemons a maintenance's command may stop now.
func (s Site) withoutChanging(ids []string) []*v1.Node {
	changing := maintenance.ChangesInPlace(s.Maintenance)
	if len(changing) == 0 {
		return s.Cluster.Nodes
	}
	return slice.Filter(s.Cluster.Nodes, func(n *v1.Node) bool {
		return slices.Contains(ids, n.GetId()) || !slices.Contains(changing, n.GetId())
	})
}

// checkNode adds what concerns one node alone.
func (s Site) checkNode(a *Answer, n *v1.Node, q Question) {
	if q.Remove {
		s.checkRemoval(a, n)
		s.checkUsers(a, n, q)
		return
	}
	// Sessions that do not drain yet are only cut.
	if used := node.InUse(n); !used.None() {
		awaited := node.Ending(n)
		awaited.Queued, awaited.Uncounted = used.Queued, used.Uncounted
		if q.KeepQueue || q.InPlace {
			awaited.Queued, awaited.Uncounted = 0, false
		}
		a.add(q.Drain || awaited.None(), used.Reason(n.GetId()))
	}
	s.checkUsers(a, n, q)
	a.add(false, WouldNotStart(n))
	if health.GoesOnSending(n) {
		a.add(q.AllowStop || q.InPlace, reasons.New(reasons.GoesOnSending, "node", n.GetId()))
	}
	if why := WouldNotReturn(n, s.Cluster.Topology, s.Cluster.Nodes); why != nil {
		a.Warnings = append(a.Warnings, why)
	}
	if maintenance.MayRunOn(s.Maintenance, n) {
		a.Warnings = append(a.Warnings, reasons.New(reasons.CommandMayRun, "actor", s.Maintenance.GetActor(), "granted", n.GetId()))
	}
}

// checkUsers adds the share of Dovecot's users that a drain moves, or that a stop takes offline.
func (s Site) checkUsers(a *Answer, n *v1.Node, q Question) {
	if n.GetUserGroups() == 0 || !s.answers(n) {
		return
	}
	share := []string{"node", n.GetId(), "store", node.Users(n).GetStore(), "percent", reasons.Number(usergroup.Percent(int(n.GetUserGroups())))}
	if q.Drain {
		a.Warnings = append(a.Warnings, reasons.New(reasons.UsersMove, share...))
	} else {
		a.add(q.AllowStop || q.InPlace, reasons.New(reasons.UsersOnNode, share...))
	}
}

// answers reports whether the members hear a node, or its Dovecot answers another node.
func (s Site) answers(n *v1.Node) bool {
	return node.Live(n) || slices.ContainsFunc(s.Cluster.Nodes, func(o *v1.Node) bool { return node.Users(o).GetAnswers()[node.Users(n).GetTicket()] })
}

func (a *Answer) add(ok bool, why ...*v1.Reason) {
	if why = slice.Filter(why, func(r *v1.Reason) bool { return r != nil }); ok {
		a.Notes = append(a.Notes, why...)
	} else {
		a.Against = append(a.Against, why...)
	}
}

// lastInDNS returns a reason for each stopping service whose users would have only nodes that DNS
// leaves out. whatif.CheckStop does not know the zone.
func lastInDNS(dns *v1.Dns, nodes []*v1.Node, floors map[string]*storev1.FloorInForce, ids []string) (all []*v1.Reason) {
	if dns == nil {
		return nil
	}
	cluster := health.Cluster{Nodes: nodes, DNS: dns, Floors: floors, FloorsOf: floor.PartsAmong(floors).Keys}
	for _, hold := range cluster.HoldsTogether(func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }) {
		if hold.Kind == health.LastInDNS {
			all = append(all, hold.Why)
		}
	}
	return all
}

// warnings compares the present load with the nodes that are ready among then, without ids.
func (s Site) warnings(then []*v1.Node, ids []string) []*v1.Reason {
	if s.Figures == nil {
		return nil
	}
	return scale.StopWarnings(s.Cluster.Topology, s.Cluster.Nodes, then, s.Figures, ids)
}

// Outages returns those reasons that AllowStop accepts.
func Outages(all []*v1.Reason) []*v1.Reason { return slice.Filter(all, maintenance.IsOutage) }

// GivenUp returns those reasons that name an outage which the topology accepts.
func GivenUp(all []*v1.Reason) []*v1.Reason { return Only(all, reasons.OnlyNodeLeaves) }

// Floors returns those reasons for which a floor would be broken.
func Floors(all []*v1.Reason) []*v1.Reason {
	return Only(all, reasons.StopBreaksFloor, reasons.StopUnderFloor)
}

// Only returns the reasons that have one of the codes.
func Only(all []*v1.Reason, codes ...string) []*v1.Reason {
	return slice.Filter(all, func(r *v1.Reason) bool { return slices.Contains(codes, r.GetCode()) })
}
