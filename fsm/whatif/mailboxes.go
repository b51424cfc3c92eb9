package whatif

import (
	"errors"
	"slices"
	"strings"

	"roster/fsm/eligible"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// ErrMailboxes says that a topology would let nodes damage mailboxes, or show users the wrong ones.
var ErrMailboxes = errors.New("this topology would put mailboxes at risk")

// checkMailboxes refuses a topology that adds such a risk. Status names a risk that the cluster has
// already, and the topology may keep that.
func (c *Cluster) checkMailboxes(effective *v1.Topology, target *placement.Target) error {
	slots, standIns := target.Wanted(effective), target.StandInServices()
	wants := func(n *v1.Node, service string) bool {
		return slots[n.GetId()][service]+standIns[n.GetId()][service] != ""
	}
	// A node that loses a service keeps it until its replacement serves.
	serves := func(n *v1.Node, service string) bool {
		return wants(n, service) || eligible.ServesUnder(c.Topology, n, node.Assignment(n, service))
	}
	openers := health.OpenersAmong(c.Nodes, serves)
	var faults []*v1.Reason
	if len(openers) > 0 {
		faults = c.newlyMixed(openers, eligible.AskedGroupings(effective, assigned(c.Nodes, slots, standIns)))
	}
	if guessed := health.GuessedStores(c.Nodes, serves); guessed != nil && c.addsNode(strings.Split(guessed.GetArgs()["services"], ","), wants) {
		faults = append(faults, guessed)
	}
	_, err := c.refuseNew(effective, ErrMailboxes, faults, nil)
	return err
}

// addsNode reports whether one of some services is wanted on a node without `storage` that does not serve it yet.
func (c *Cluster) addsNode(services []string, wants func(*v1.Node, string) bool) bool {
	for _, n := range c.Nodes {
		for _, service := range services {
			if wants(n, service) && health.LacksStorage(n, service) && !eligible.ServesUnder(c.Topology, n, node.Assignment(n, service)) {
				return true
			}
		}
	}
	return false
}

// newlyMixed returns the stores of Dovecot that would lose their groups of users beside several openers,
// or get a further opener without groups.
func (c *Cluster) newlyMixed(openers health.Openers, asked map[string]v1.Grouping) (faults []*v1.Reason) {
	running := health.Groupings(c.Nodes)
	for _, store := range openers.Stores() {
		hasGroups := usergroup.On(running[store])
		keepsGroups := usergroup.On(asked[store]) || hasGroups && asked[store] != v1.Grouping_GROUPING_OFF
		grows := slices.ContainsFunc(openers[store], func(n *v1.Node) bool { return !eligible.Established(c.Topology, n, store) })
		if fault := openers.Mixes(store); fault != nil && !keepsGroups && (hasGroups || grows) {
			faults = append(faults, fault)
		}
	}
	return faults
}
