package whatif

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/consent"
	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// These are the consents that applying a topology may need. Each is named like
// the field of the request that gives it.
const (
	NeedAllowStop       = consent.AllowStop
	NeedAllowEnd        = consent.AllowEnd
	NeedAllowShortage   = consent.AllowShortage
	NeedAllowBelowFloor = consent.AllowBelowFloor
)

// MostStops is the percentage of the serving nodes that a topology may leave unused
// without allow_stop.
const MostStops = 20

// needs returns the consents that applying a plan needs. The topology in force
// needs none.
func (c *Cluster) needs(effective *v1.Topology, target *placement.Target, plan *v1.Plan) (needs []string) {
	if effective == c.Topology {
		return nil
	}
	// Shortages are slots that the current nodes cannot fill, and unregistered nodes that the
	// topology names. An operator may apply the topology before the first node registers.
	if len(c.Nodes) > 0 && c.lacksNodes(effective, target) {
		needs = append(needs, NeedAllowShortage)
	}
	if len(plan.GetEnds()) > 0 {
		needs = append(needs, NeedAllowEnd)
	}
	if c.StopsMuch(effective, target) {
		needs = append(needs, NeedAllowStop)
	}
	if len(plan.GetBelowFloor()) > 0 {
		needs = append(needs, NeedAllowBelowFloor)
	}
	return needs
}

// lacksNodes reports whether a topology names unregistered nodes, or has slots that will stay empty.
func (c *Cluster) lacksNodes(effective *v1.Topology, target *placement.Target) bool {
	if len(placement.Unknown(effective, c.Nodes)) > 0 {
		return true
	}
	return len(target.Shortages) > 0 && !c.filledByActivation(effective, target)
}

// filledByActivation reports whether a topology has no shortage once the nodes that wait for it are activated.
// An unplaced node needs a free slot before its activation. An adopted daemon does its background work in
// its own way until then, so a pool for that work lacks nothing.
func (c *Cluster) filledByActivation(effective *v1.Topology, now *placement.Target) bool {
	var lacking []string
	for _, s := range now.Shortages {
		lacking = append(lacking, slice.Find(effective.GetPools(), (*v1.Pool).GetName, s.GetPool()).GetServices()...)
	}
	waiting := map[string]bool{}
	for _, n := range c.Nodes {
		isOtherWork := func(service string) bool { return !background.Is(node.Claim(n, service)) }
		doesTheWork := node.Observes(n) && !slices.ContainsFunc(lacking, isOtherWork)
		if doesTheWork || len(health.UnplacedServices(n)) > 0 {
			waiting[n.GetId()] = true
		}
	}
	if len(waiting) == 0 {
		return false
	}
	target, err := c.editNodes(waiting, func(n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_ACT }).place(effective)
	return err == nil && len(target.Shortages) == 0
}

// Removes lists the services that a topology no longer places, sorted.
func (c *Cluster) Removes(effective *v1.Topology) []string {
	after := topology.Placed(effective)
	return slices.DeleteFunc(topology.Placed(c.Topology), func(service string) bool { return slices.Contains(after, service) })
}

// ends lists what no node serves under a topology, and does now. Clients or senders depend on each of these.
func (c *Cluster) ends(effective *v1.Topology, target *placement.Target) []string {
	if effective == c.Topology {
		return nil
	}
	return slices.Concat(c.Removes(effective), c.abandonedPlaces(effective, target), c.endedNames(effective, target))
}

// StopsMuch reports whether a topology uses over MostStops percent fewer nodes than serve now. The other
// nodes may not carry the load, so the operator must confirm it.
func (c *Cluster) StopsMuch(effective *v1.Topology, target *placement.Target) bool {
	stopped, serving := c.Stopped(effective, target)
	return stopped*100 > serving*MostStops
}

// Stopped counts the nodes that serve, and how many fewer do under a topology. It ignores stand-ins, because they
// are temporary, and the services that end, because they have their own consent. It also ignores nodes that only
// observe, because Roster stops nothing there.
func (c *Cluster) Stopped(effective *v1.Topology, target *placement.Target) (stopped, serving int) {
	slots, standIns, placed := target.Wanted(effective), target.StandInServices(), topology.Placed(effective)
	serves := func(a *v1.Assignment) bool {
		return a.GetWanted() == v1.Wanted_WANTED_SERVING && !a.GetStandIn() && slices.Contains(placed, a.GetService())
	}
	afterwards := 0
	for _, n := range c.Nodes {
		if node.Observes(n) {
			continue
		}
		servesNow := slices.ContainsFunc(n.GetAssignments(), serves)
		if servesNow {
			serving++
		}
		if len(slots[n.GetId()]) > 0 || servesNow && len(standIns[n.GetId()]) > 0 {
			afterwards++
		}
	}
	return max(serving-afterwards, 0), serving
}

// stops lists the assignments that serve on a node although the target wants
// neither a slot nor a stand-in for them there.
func stops(n *v1.Node, slots, standIns map[string]string) []*v1.Assignment {
	return slice.Filter(n.GetAssignments(), func(a *v1.Assignment) bool {
		return a.GetWanted() == v1.Wanted_WANTED_SERVING && slots[a.GetService()] == "" && standIns[a.GetService()] == ""
	})
}

// Blockers lists the drained nodes that cause shortages. Without its drain, each of these
// nodes would have a slot in a pool that lacks nodes.
func (c *Cluster) Blockers(effective *v1.Topology) (blockers []string) {
	drained := map[string]bool{}
	for _, n := range c.Nodes {
		if n.GetSettings().GetDrain() != nil {
			drained[n.GetId()] = true
		}
	}
	if len(drained) == 0 {
		return nil
	}
	target, err := c.place(effective)
	if err != nil {
		return nil
	}
	then := c.editNodes(drained, func(n *v1.Node) {
		n.Settings = proto.CloneOf(n.GetSettings())
		n.Settings.Drain = nil
	})
	without, err := then.place(effective)
	if err != nil {
		return nil
	}
	short := slice.Map(target.Shortages, (*v1.Shortage).GetPool)
	for _, s := range without.Slots {
		if slices.Contains(short, s.GetPool()) && drained[s.GetNode()] && !slices.Contains(blockers, s.GetNode()) {
			blockers = append(blockers, s.GetNode())
		}
	}
	slices.SortFunc(blockers, placement.Compare)
	return blockers
}
