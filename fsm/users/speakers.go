package users

import (
	"slices"

	"roster/fsm/fence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file decides whose reports count. Each agent gets the tickets of all hosts, so a ticket only
// tells the boots of one host apart. Members know two things themselves: the node's name, from its
// certificate, and the address from which its agent calls.

// mostVersionsAhead is more than any restore loses. A table continues above the reported versions, so
// without this limit one report could use up all of them.
const mostVersionsAhead = 1 << 32

// againstReport returns why the table ignores the report of a node, or nil.
func (t *table) againstReport(n *v1.Node) *v1.Reason {
	r := node.Users(n)
	if !takesPart(r) {
		return nil
	}
	if r.GetVersion() > t.stored.GetVersion()+mostVersionsAhead {
		return reasons.New(reasons.UserReportIgnored)
	}
	h := slice.Find(t.stored.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket())
	if h != nil && h.GetNode() != n.GetId() && !t.hasNewName(h, n) {
		return reasons.New(reasons.UserReportIgnored, "node", h.GetNode())
	}
	return nil
}

// hasNewName reports whether a node is the machine of a host, under another name. After a restore or a
// new join, the state has no rename. The agent must then call from that machine.
func (t *table) hasNewName(h *v1.UserHost, n *v1.Node) bool {
	former := slice.Find(t.c.Nodes, (*v1.Node).GetId, h.GetNode())
	if former.GetRenamedTo() == n.GetId() {
		return true
	}
	hasOwnHost := slices.ContainsFunc(t.stored.GetHosts(), func(o *v1.UserHost) bool { return o.GetNode() == n.GetId() && o.GetTicket() != "" })
	if hasOwnHost || fence.Heard(former) || !fence.Heard(n) || n.GetAddress() == "" {
		return false
	}
	peerIP, _, _ := hostport.Split(h.GetAddress()) // it is empty after an error
	callsFromThere := n.GetAddress() == former.GetAddress() || n.GetAddress() == peerIP
	return callsFromThere && node.Users(n).GetAddress() == h.GetAddress()
}

// speaksForStore reports whether a node may say who owns groups, how users are grouped, and that another
// host is cut off. An unplaced node may only if the store has no other. Its open groups always count.
func (t *table) speaksForStore(n *v1.Node) bool {
	return !node.WhollyUnplaced(n) || len(node.WithoutUnplaced(t.nodes)) == 0
}
