package status

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/moment"
	"roster/server/internal/values"
)

// addProblems reports what is wrong with members, nodes, floors and services, and which slots
// no node can fill.
func (t *sentenceWriter) addProblems() {
	addEach(t, t.f.seriesConflicts, itself)
	t.addMembers()
	t.addDownNodes()
	addEach(t, slice.Filter(slice.Filter(t.f.nodes, t.f.isLost), hasStrandedMail), record.Stranded)
	t.addNodes(reasons.NodeSuspect, func(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_SUSPECT && !t.f.away[n.GetId()] })
	t.addNodes(reasons.NodeAhead, isAhead)
	addEach(t, slice.Filter(t.f.nodes, isFrozen), func(n *v1.Node) *v1.Reason {
		return reasons.With(reasons.New(reasons.NodeFrozenByHost, "node", n.GetId()), reasons.Quote(n.GetHostFreeze()))
	})
	t.addIdentities()
	addEach(t, invalidValues(t.f.nodes), itself)
	addEach(t, t.s.GetExpiringCertificates(), t.certificate)
	t.addNodes(reasons.NodeUnconfirmed, (*v1.Node).GetUnconfirmed)
	for _, name := range slices.SortedFunc(maps.Keys(t.s.GetServices()), placement.Compare) {
		row := t.s.GetServices()[name]
		switch ready := reasons.Number(row.GetReady()); {
		case row.GetReady() < row.GetFloorInForce():
			t.add(reasons.With(reasons.New(reasons.FloorBroken, "service", name, "ready", ready, "floor", reasons.Number(row.GetFloorInForce())), t.f.floorShort[name]))
		case row.GetReady() < row.GetFloor():
			t.addNew(reasons.FloorNotReached, "service", name, "ready", ready, "floor", reasons.Number(row.GetFloor()))
		}
	}
	addEach(t, t.f.failing, t.failureReason)
	addEach(t, t.f.impaired, itself)
	t.addEvidence()
	t.addRepairWait()
	t.addTraffic()
	addEach(t, slices.Concat(t.f.users.Faults, t.f.users.Notes), itself)
	for _, kind := range t.f.acceptance.sentences {
		addEach(t, kind, itself)
	}
	addEach(t, t.f.notices, record.Notice.Reason)
	addEach(t, t.f.push, itself)
	addEach(t, t.f.renderers, itself)
	addEach(t, slices.Concat(t.f.dnsFaults, t.f.dnsWarnings), itself)
	for _, short := range t.s.GetShortages() {
		if row := t.s.GetServices()[short.GetService()]; short.GetPool() != "" || row.GetReady() >= row.GetFloorInForce() {
			t.add(short.GetReason())
		}
	}
	addEach(t, t.s.GetSurvival().GetUnkept(), itself)
	if t.f.impossible != nil {
		t.add(t.f.impossible)
	}
}

// addRepairWait says until when a broken floor waits for the nodes whose checks fail.
func (t *sentenceWriter) addRepairWait() {
	var first time.Time
	for _, x := range t.f.failing {
		row, at := t.s.GetServices()[x.service], record.LostAt(t.in.State.Node(x.node), x.service, t.f.policy, t.in.Now)
		if x.failsCheck() && row.GetReady() < row.GetFloorInForce() && at.After(t.in.Now) {
			first = moment.Earlier(cmp.Or(first, at), at)
		}
	}
	if !first.IsZero() {
		t.addNew(reasons.RepairWaits, t.until(timestamppb.New(first))...)
	}
}

// addTraffic reports the nodes that get no clients, or unusually many.
func (t *sentenceWriter) addTraffic() {
	node := t.in.State.Node
	closed := func(x serviceFailure) bool {
		return x.hasFailed() && !record.Claim(node(x.node), x.service).GetTask() && !t.f.traffic.GetsClients(node(x.node), x.service)
	}
	addEach(t, slice.Filter(t.f.failing, closed), func(x serviceFailure) *v1.Reason {
		return reasons.New(reasons.GetsNoClients, "service", x.service, "node", x.node,
			"check", reasons.Flag(x.failsCheck()), "gone", reasons.Flag(health.Closed(node(x.node), x.service)))
	})
	addEach(t, t.f.traffic.Odd(), itself)
}

// failureReason returns what is wrong with a service, and when its agent tries to start it
// again.
func (t *sentenceWriter) failureReason(x serviceFailure) *v1.Reason {
	code := reasons.ServiceNotReady
	if x.failsCheck() {
		code = reasons.ServiceCheckFails
	}
	r := reasons.With(reasons.New(code, "service", x.service, "node", x.node), reasons.Quote(x.report.GetDetail()))
	if at := x.report.GetRetryTime(); at.AsTime().After(t.in.Now) {
		reasons.With(r, reasons.New(reasons.StartRetried, t.until(at)...))
	}
	if t.willReplace(x) {
		r.Args["replaceable"] = reasons.Flag(true) // --wait goes on for it
		reasons.With(r, t.standInDue(x))
	}
	return r
}

// certificate reports a certificate that expires soon or has expired, and what to do.
func (t *sentenceWriter) certificate(c *v1.ExpiringCertificate) *v1.Reason {
	code := reasons.CertificateEnds
	if !t.in.Now.Before(c.GetExpireTime().AsTime()) {
		code = reasons.CertificateEnded
	}
	return reasons.New(code, t.until(c.GetExpireTime(), "identity", c.GetIdentity(), "renews", reasons.Flag(c.GetRenews()))...)
}

// claimedTwice returns one reason for each set of nodes that claim the same endpoint.
func claimedTwice(nodes []*v1.Node) (all []*v1.Reason) {
	reported := map[string]bool{}
	for _, server := range floor.FindShared(nodes) {
		if r := server.Reason(); !reported[r.GetArgs()["nodes"]] {
			reported[r.GetArgs()["nodes"]], all = true, append(all, r)
		}
	}
	return all
}

// addIdentities reports nodes with two agents, duplicate endpoints, and renamed nodes.
func (t *sentenceWriter) addIdentities() {
	addEach(t, slice.Filter(t.f.nodes, t.f.hasSecondAgent), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.TwoAgents, "node", n.GetId(), "address", n.GetAddress(), "second", n.GetSecondAgent().GetAddress())
	})
	addEach(t, t.f.claimedTwice, itself)
	addEach(t, slice.Filter(t.f.nodes, isRenamed), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.NodeRenamed, "node", n.GetId(), "name", n.GetRenamedTo())
	})
}

// addIdentityFixes reports how to give each host its own identity.
func (t *sentenceWriter) addIdentityFixes() {
	if nodes := slice.Filter(t.f.nodes, t.f.hasSecondAgent); len(nodes) > 0 {
		t.addNew(reasons.FixTwoAgents, "node", nodes[0].GetId(), "second", nodes[0].GetSecondAgent().GetAddress())
	}
	if len(t.f.claimedTwice) > 0 {
		t.addNew(reasons.FixSameEndpoint)
	}
	t.addFirstNode(reasons.FixForgetName, isRenamed)
}

func (f *facts) hasSecondAgent(n *v1.Node) bool { return fsm.SecondAgent(n, f.now) != nil }

// invalidValues names the stored values of nodes that today's rules refuse. They stay in
// force, so they do not degrade the cluster.
func invalidValues(nodes []*v1.Node) (all []*v1.Reason) {
	for _, n := range nodes {
		add := func(faults []values.Fault, byOperator bool) {
			for _, f := range faults {
				all = append(all, reasons.With(reasons.New(reasons.InvalidValue,
					"node", n.GetId(), "key", f.Key, "value", strconv.Quote(f.Value), "setting", reasons.Flag(byOperator)), reasons.Quote(f.Message+"; "+f.Fix)))
			}
		}
		add(values.OfSettings(n.GetSettings()), true)
		add(values.OfClaims(n.GetClaims()), false)
	}
	return all
}
