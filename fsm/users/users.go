// Package users decides which host owns which groups of users. One rule keeps a mailbox from being
// open on two hosts: a host gets a group only if no other host has it in UserHost.open. A group leaves
// that set when the host's agent reports it as closed, or when the host is known to be off.
//
// The package is pure. It must not know Dovecot, sessions or Raft. Begin reading at [Cluster.Next].
package users

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/fence"
	"roster/fsm/traffic"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

type set = usergroup.Set

// Cluster is the state about which the package decides.
type Cluster struct {
	traffic.Cluster
	Tables          []*v1.UserTable
	Epoch, Revision uint64
	// RolledBack is true if that revision comes from a rollback or an abort.
	RolledBack bool
	// Trials has the changed nodes that a verifier must still prove, each with the groups of the test accounts.
	Trials map[string]set
	// Tests has what the verifiers need, by store. Only Next reads it.
	Tests map[string]Tests
	Now   time.Time
}

// Next returns the next version of the first table that must change, or nil.
func (c Cluster) Next(f Fencing) *v1.UserTable {
	for _, store := range c.stores() {
		t := c.table(store)
		if t.stored == nil && len(t.nodes) == 0 {
			continue // all reports on this store are ignored
		}
		t.admit()
		t.endFence(f)
		if t.recover(); !t.GetRecovering() {
			t.readReports()
			t.takeGivenUp()
			t.regroup()
			t.withhold()
			t.separate()
			t.route()
			t.grant()
			t.moveTests()
			t.beginMoves()
		}
		t.beginFence(f)
		t.forget()
		t.keepQuiet()
		if after := t.message(); !proto.Equal(t.stored, after) {
			after.Version = t.next
			return after
		}
	}
	return nil
}

// stores returns the stores that have a table or need one, sorted.
func (c Cluster) stores() []string {
	all := slice.Map(c.Tables, (*v1.UserTable).GetStore)
	for _, n := range c.Nodes {
		if r := node.Users(n); takesPart(r) && fence.Heard(n) && !slices.Contains(all, r.GetStore()) {
			all = append(all, r.GetStore())
		}
	}
	slices.Sort(all)
	return all
}

// takesPart is false for a void report, and for an agent that has never been able to write its files.
func takesPart(r *v1.UserReport) bool {
	return r.GetTicket() != "" && (r.GetError() == "" || r.GetGrouping() != v1.Grouping_GROUPING_UNSPECIFIED)
}

// table is a working copy of a stored table.
type table struct {
	*v1.UserTable
	stored *v1.UserTable
	c      Cluster
	hosts  []*host
	// nodes are those whose agents report on the store.
	nodes []*v1.Node
	// next is the version that a change gets. No agent has seen it.
	next uint64
	// rule is nil until clients is called.
	rule *traffic.Rule
}

// host is a host of a table, with its sets decoded.
type host struct {
	*v1.UserHost
	incoming, routed, owned, open set
	// node and report are nil unless the host's node reports its ticket.
	node   *v1.Node
	report *v1.UserReport
}

func (c Cluster) table(store string) *table {
	stored := slice.Find(c.Tables, (*v1.UserTable).GetStore, store)
	t := &table{UserTable: cmp.Or(proto.CloneOf(stored), &v1.UserTable{Store: store}), stored: stored, c: c, next: stored.GetVersion() + 1}
	byTicket := map[string]*v1.Node{}
	for _, n := range c.Nodes {
		r := node.Users(n)
		if r.GetStore() != store || !takesPart(r) || t.againstReport(n) != nil {
			continue
		}
		t.nodes, t.next = append(t.nodes, n), max(t.next, r.GetVersion()+1)
		if !fence.Heard(byTicket[r.GetTicket()]) { // the record with a host's former name has its ticket too
			byTicket[r.GetTicket()] = n
		}
	}
	for _, h := range t.GetHosts() {
		n := byTicket[h.GetTicket()]
		h.Silent = !fence.Heard(n)
		t.hosts = append(t.hosts, &host{
			UserHost: h, node: n, report: node.Users(n),
			incoming: usergroup.From(h.GetIncoming()), routed: usergroup.From(h.GetRouted()), owned: usergroup.From(h.GetOwned()), open: usergroup.From(h.GetOpen()),
		})
	}
	return t
}

func (t *table) message() *v1.UserTable {
	t.Hosts = slice.Map(t.hosts, func(h *host) *v1.UserHost {
		h.Incoming, h.Routed, h.Owned, h.Open = h.incoming.Bytes(), h.routed.Bytes(), h.owned.Bytes(), h.open.Bytes()
		return h.UserHost
	})
	return proto.CloneOf(t.UserTable)
}

func (t *table) on() bool { return usergroup.On(t.GetGrouping()) }

// union returns the union of one set of each host.
func (t *table) union(of func(*host) set) set { return usergroup.Union(slice.Map(t.hosts, of)) }

func incoming(h *host) set { return h.incoming }
func owned(h *host) set    { return h.owned }
func open(h *host) set     { return h.open }

// await makes the reports of a host count only once its agent has applied this change.
func (t *table) await(h *host) { h.AwaitedVersion = t.next }

// reported reports whether the agent of a host has applied all changes that concern it.
func (t *table) reported(h *host) bool {
	return h.report.GetEpoch() == t.GetEpoch() && h.report.GetVersion() >= h.GetAwaitedVersion() && !h.GetOff()
}
