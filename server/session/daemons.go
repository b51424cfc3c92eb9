package session

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// storesDaemons reports whether the cluster's schema has the reports on daemons.
func storesDaemons(state *fsm.State) bool {
	return state.Cluster().GetSchema() >= schema.Second
}

// daemonsDiffer returns how much the daemons in a heartbeat differ from the record of its node.
func daemonsDiffer(n *v1.Node, beat *v1.Heartbeat) (most difference) {
	if len(n.GetDaemons()) != len(beat.GetDaemons()) {
		return diffState
	}
	for i, r := range beat.GetDaemons() {
		known := n.GetDaemons()[i]
		if proto.Equal(known, r) {
			continue
		}
		rest := proto.CloneOf(r)
		if rest.Queue = known.GetQueue(); rest.GetStoreUse() != nil && known.GetStoreUse().GetAdmitted() {
			rest.StoreUse.Admitted = true // the answer is on its way to the agent
		}
		drains := slices.ContainsFunc(node.QueueReports(n, r.GetName()), func(r *v1.ServiceReport) bool {
			return r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING
		})
		switch {
		case !proto.Equal(known, rest):
			return diffState
		case proto.Equal(known.GetQueue(), r.GetQueue()):
		case countsOf(known.GetQueue()) != countsOf(r.GetQueue()), known.GetQueue().GetGrows() != r.GetQueue().GetGrows():
			return diffState // the agent limits how often it lists the queue
		case drains:
			most = max(most, diffTexts)
		default:
			most = max(most, diffCounts)
		}
	}
	return most
}

func countsOf(q *v1.QueueSummary) [3]uint32 {
	return [3]uint32{q.GetMessages(), q.GetDeferred(), q.GetHeld()}
}

// mayAdmit reports whether a daemon of a node waits for its store, and nothing is in its way any
// more. The same report must then be written again.
func (h *Hub) mayAdmit(node *v1.Node) bool {
	return slices.ContainsFunc(node.GetDaemons(), func(d *v1.DaemonReport) bool {
		return d.GetStoreUse() != nil && !d.GetStoreUse().GetAdmitted() && h.commonNow().storeUsers().Conflict(node.GetId(), d) == nil
	})
}

// storeAnswers returns the decisions on the stores of a node's daemons.
func storeAnswers(all *common, node *v1.Node) (answers []*v1.StoreAnswer) {
	for _, d := range node.GetDaemons() {
		use := d.GetStoreUse()
		if use == nil {
			continue
		}
		starting := &v1.DaemonReport{StoreUse: use}
		if conflict := all.storeUsers().Conflict(node.GetId(), starting); conflict != nil || use.GetAdmitted() {
			answers = append(answers, &v1.StoreAnswer{Ticket: use.GetTicket(), Refusal: diagnosis.OneLine(reasons.Text(conflict), fsm.MaxText)})
		}
	}
	return answers
}

// answersChanged reports whether a daemon waits for an answer that the last acknowledgement lacks.
func answersChanged(all *common, node *v1.Node, acked *v1.HeartbeatAck) bool {
	if isDrained(node) != acked.GetDrained() {
		return true
	}
	if t := userTable(all.state, node); t != nil && t != acked.GetUserTable() {
		return true
	}
	return !slices.EqualFunc(storeAnswers(all, node), acked.GetStoreAnswers(), func(a, b *v1.StoreAnswer) bool { return proto.Equal(a, b) })
}

func isDrained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// userTable returns the value of HeartbeatAck.user_table.
func userTable(state *fsm.State, n *v1.Node) *v1.UserTable {
	r := node.Users(n)
	t := state.UserTable(r.GetStore())
	has := r.GetEpoch() == t.GetEpoch() && r.GetVersion() == t.GetVersion()
	if t.GetEpoch() != state.Cluster().GetEpoch() || has && t.GetFence().GetRunner() != n.GetId() {
		return nil
	}
	if usergroup.HostOf(t, n.GetId(), r) == nil {
		return nil // the agent would open the groups of any host with its ticket
	}
	return t
}

// addIdentity adds what an agent needs for the checks of a sender, and for the reload of a certificate.
func addIdentity(ack *v1.HeartbeatAck, all *common, n *v1.Node) {
	if t := all.state.Effective(); node.Claim(n, node.Outbound) != nil {
		if ack.SenderDomains = health.SenderDomains(t); len(ack.GetSenderDomains()) > 0 && t.GetDns() != nil {
			ack.SpfInclude = zone.SPFName(t.GetDns())
		}
	}
	for _, d := range n.GetDaemons() {
		if d.GetStoreUse() != nil && len(d.GetCertificates()) > 0 {
			ack.GuardsReloads = ack.GetHasLeader()
			harmed := all.badFiles()[d.GetStoreUse().GetStore()]
			ack.ReloadHarms = append(ack.ReloadHarms, slice.Filter(harmed[:min(len(harmed), 5)], func(id string) bool { return id != n.GetId() })...)
		}
	}
}

// badFiles returns, by store, the nodes whose running Stalwart could not load its certificate.
func badFiles(nodes []*v1.Node) map[string][]string {
	all := map[string][]string{}
	for _, n := range slice.Filter(nodes, node.Live) {
		for _, d := range n.GetDaemons() {
			if use := d.GetStoreUse(); use != nil && d.GetRunning() && health.CannotLoadCertificate(d) {
				all[use.GetStore()] = append(all[use.GetStore()], n.GetId())
			}
		}
	}
	return all
}
