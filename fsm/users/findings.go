package users

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Findings is what status says about the users of all stores.
type Findings struct {
	// Offline counts the groups whose users cannot log in, and Outages says why.
	Offline int
	Outages []*v1.Reason
	// Faults need an operator. Moves are under way or wait. Notes are neither.
	Faults, Moves, Notes []*v1.Reason
	// BootNeedsLeader is true if some Dovecot refuses all users after a boot, until a leader confirms its host.
	BootNeedsLeader bool
}

// Findings returns the findings.
func (c Cluster) Findings() (f Findings) {
	f.BootNeedsLeader = health.AsksForUsers(c.Topology) || slices.ContainsFunc(c.Nodes, hasGuard)
	for _, t := range c.inUse() {
		outages := t.outages()
		for _, o := range outages {
			f.Offline += o.groups.Len()
			f.Outages = append(f.Outages, t.describe(o))
		}
		f.Faults = slices.Concat(f.Faults, t.faults(outages), t.failedTests())
		f.Notes = slices.Concat(f.Notes, t.untestedFences(), t.untestedOwners())
		switch why := t.progress(); {
		case why == nil, len(outages) > 0:
		case t.GetRecovering() && slices.ContainsFunc(t.unreported(), func(h *host) bool { return !node.Live(h.node) }):
			f.Faults = append(f.Faults, why) // the groups that no agent claims may have no owner
		default:
			f.Moves = append(f.Moves, why)
		}
		if t.on() && t.wanted() != t.asked() {
			f.Notes = append(f.Notes, t.staysOn())
		}
	}
	return f
}

// hasGuard reports whether the Dovecot of a node needs its agent's files. With the guard in its config, it also
// needs them while the groups are off.
func hasGuard(n *v1.Node) bool {
	r := node.Users(n)
	return usergroup.On(r.GetGrouping()) || r.GetGuard().GetProven()
}

// inUse returns the tables of the topology's stores, unless their groups are off and stay so.
func (c Cluster) inUse() []*table {
	all := slice.Map(c.Tables, func(t *v1.UserTable) *table { return c.table(t.GetStore()) })
	return slice.Filter(all, func(t *table) bool {
		return len(t.pools()) > 0 && (t.on() || len(t.GetMoving()) > 0 || usergroup.On(t.wanted()))
	})
}

func (t *table) share(code string, groups set) *v1.Reason {
	return reasons.New(code, "store", t.GetStore(), "percent", reasons.Number(usergroup.Percent(groups.Len())))
}

func (t *table) describe(o outage) *v1.Reason {
	offline := t.share(reasons.UsersOffline, o.groups)
	// The Dovecot of such a host answers. Its agent may have finished a move, and not have reported that.
	if o.why.GetCode() == reasons.UserHostSilent {
		offline.Args["maybe"] = reasons.Flag(true)
	}
	return reasons.With(offline, o.why)
}

func (t *table) staysOn() *v1.Reason {
	return reasons.New(reasons.UsersStayOn, "store", t.GetStore(), "grouping", strings.ReplaceAll(enum.Word(t.GetGrouping()), "_", "-"))
}

// faults names the hosts that cannot get groups, and those that keep groups without an agent.
// It leaves out the causes of outages.
func (t *table) faults(outages []outage) (all []*v1.Reason) {
	for _, h := range t.hosts {
		fault := t.fault(h, max(t.GetGrouping(), t.wanted()))
		isHeard := !h.GetSilent()
		servesWhileDown := h.GetSilent() && !node.Live(h.node) && !t.works(h).Empty()
		hasOutage := h.fails() || t.cutOff(h) && !h.owned.Empty()
		switch {
		case isHeard && fault != nil:
			all = append(all, t.withRisk(fault, h.node))
		case servesWhileDown:
			all = append(all, t.unheard(h))
		case h.open == testGroup && t.lost(h): // no user is offline, but the verifiers need that group
			all = append(all, t.silence(h))
		case isHeard && !hasOutage:
			all = append(all, t.brokenLinks(h)...)
		}
	}
	for _, o := range outages {
		all = slices.DeleteFunc(all, func(r *v1.Reason) bool { return proto.Equal(r, o.why) })
	}
	return reasons.Merged(append(all, t.outsiders()...))
}

// withRisk marks the fault of a node whose Dovecot runs without its guard while the groups are on.
func (t *table) withRisk(fault *v1.Reason, n *v1.Node) *v1.Reason {
	runs := slices.ContainsFunc(n.GetDaemons(), func(d *v1.DaemonReport) bool {
		return d.GetRunning() && usergroup.Fault(d.GetUsers().GetGuard(), t.GetGrouping()).Cause != ""
	})
	if runs {
		fault.Args["runs"] = reasons.Flag(true)
	}
	return fault
}

// brokenLinks names the hosts that cannot reach a host, or do not trust it.
func (t *table) brokenLinks(h *host) (all []*v1.Reason) {
	add := func(code string, hosts []*host) {
		if len(hosts) > 0 {
			all = append(all, reasons.New(code, "nodes", reasons.List(slice.Map(hosts, (*host).GetNode)), "peer", h.GetNode(), "address", h.GetAddress()))
		}
	}
	peers, _, miss := t.links(h)
	add(reasons.PeerUnreached, miss)
	add(reasons.PeerUntrusted, slice.Filter(peers, func(o *host) bool { return slices.Contains(o.report.GetGuard().GetUntrusted(), h.GetAddress()) }))
	return all
}

// outsiders names the nodes that have a Dovecot on the store, and cannot follow its table.
func (t *table) outsiders() (all []*v1.Reason) {
	for _, n := range t.c.Nodes {
		r := node.Users(n)
		if why := t.againstReport(n); why != nil && r.GetStore() == t.GetStore() && node.Live(n) {
			all = append(all, reasons.With(reasons.New(reasons.NoUserGuard, "nodes", n.GetId()), why))
			continue
		}
		follows := r.GetTicket() == "" || takesPart(r) && (len(t.hosts) < usergroup.Count || usergroup.Names(t.stored, r))
		if n.GetRenamedTo() == "" && len(n.GetReports()) > 0 && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			return c.GetStorage() == t.GetStore() && health.IsDovecot(n, c) && !(follows && node.HasUsers(n, c.GetName()))
		}) {
			all = append(all, reasons.With(reasons.New(reasons.NoUserGuard, "nodes", n.GetId()), reasons.QuoteAgent(r.GetError(), r.GetErrorDiagnosis())))
		}
	}
	return all
}

// progress says how many users still move, or returns nil.
func (t *table) progress() *v1.Reason {
	if t.GetRecovering() {
		return t.recovery()
	}
	if t.wanted() != t.GetGrouping() || !t.on() {
		open := slice.Filter(t.hosts, func(h *host) bool { return !h.open.Empty() })
		return reasons.With(t.share(reasons.UsersMove, usergroup.All()), cmp.Or(slice.Map(open, t.holds)...))
	}
	m := t.plan()
	left := m.leaving.Or(usergroup.From(t.GetMoving())).Or(usergroup.Union(m.gains)).OfUsers()
	if left.Empty() {
		return nil
	}
	return reasons.With(t.share(reasons.UsersMove, left), m.held)
}

// Places returns where a user is served, in each store with groups.
func (c Cluster) Places(user string) (all []*v1.UserPlace) {
	for _, t := range slice.Filter(c.inUse(), (*table).on) {
		group := t.tests().Of(t.GetGrouping(), user)
		p := &v1.UserPlace{Store: t.GetStore(), Grouping: t.GetGrouping(), Group: usergroup.Name(group)}
		for _, h := range t.hosts {
			if h.owned.Or(t.serves(h)).Has(group) {
				p.Node = h.GetNode()
			} else if h.incoming.Or(h.routed).Has(group) {
				p.NextNode = h.GetNode()
			}
		}
		for _, o := range t.outages() {
			if o.groups.Has(group) {
				p.Offline = o.why
			}
		}
		for _, h := range t.hosts {
			if groups, why := t.failure(h); group == usergroup.Test && groups.Has(group) { // outages have only users
				p.Offline = why
			}
		}
		all = append(all, p)
	}
	return all
}
