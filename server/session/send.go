package session

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// sender has the fields of a session that only send uses.
type sender struct {
	// members, revoked and sent are what the agent received last. sent is nil at first.
	members []string
	revoked []*v1.Revocation
	sent    *agentUpdate
	// acked is the last acknowledgement, or nil.
	acked     *v1.HeartbeatAck
	catchesUp bool
	// returned is the node's return time in the last state that the sender saw.
	returned time.Time
	// refuses is true if that acknowledgement has a refusal.
	refuses bool
	// watched has the ports that the agent was last told to test.
	watched   []*v1.WatchedPort
	sentWatch bool
	// stuck ends the session if a message is not read in time. It is nil before the first one.
	stuck *time.Timer
}

// send sends the set if it has changed, and acknowledges the newest heartbeat. It looks only
// at the newest state, so a slow agent skips the states in between.
func (c *agentSession) send(ctx context.Context) error {
	fresh := c.fresh.Load() // before the state, which must be at least as new
	all := c.hub.commonNow()
	state := all.state
	if c.stuck == nil {
		welcome := c.hub.welcome(state)
		c.members, c.revoked = welcome.GetMembers(), welcome.GetRevokedMembers()
		c.stuck = time.AfterFunc(c.hub.cfg.WriteTimeout, func() { c.end(errSlow) })
		if err := c.write(&v1.SessionResponse{Message: &v1.SessionResponse_Welcome{Welcome: welcome}}); err != nil {
			return err
		}
	}
	node := state.Node(c.node)
	switch {
	case node == nil:
		return rpcerror.New(codes.FailedPrecondition, rpcerror.NodeRemoved, "node %s was removed from the cluster: what it runs is left running", c.node)
	case node.GetInstance() != c.instance, node.GetProcess() != c.process:
		return nodeTakenError(c.node, node.GetInstance())
	case node.GetRenamedTo() != "":
		return rpcerror.New(codes.Unavailable, rpcerror.Replaced, "the host of node %s was renamed to %s: what it runs is left running", c.node, node.GetRenamedTo())
	case state.Retired(c.node, c.instance):
		return rpcerror.New(codes.FailedPrecondition, rpcerror.NodeRemoved, "this agent of node %s was retired for another one; what it runs is left running", c.node)
	}
	c.reportAfterReturn(node)
	now := updateOf(state, node, all.freezes)
	now.placedTasks = health.PlacedTasks(node, all.taskHolders)
	now.standbyTasks = health.StandbyTasks(node, all.pushSenders)
	switch {
	case node.GetUnconfirmed():
		// After a restore, the set may lack services that the agent runs. So the agent
		// must report first.
	case c.sent == nil && !c.held.before(now.version) && !fresh:
		// The agent's set is at least as new as this member's, so this member may lag. Even
		// with equal versions, the agent may know a newer freeze. Send no set until this
		// member has caught up. The set then shows the agent whether it is ahead.
		if !c.catchesUp {
			c.catchesUp = true
			go c.catchUp(ctx)
		}
	case c.sent == nil || now.newerThan(*c.sent):
		if err := c.write(now.message(node, state.Later(c.hub.cfg.Clock()))); err != nil {
			return err
		}
		if c.sent != nil {
			c.hub.sets.note(time.Now())
		}
		c.sent = new(now)
	}
	if beat := c.toAck.Swap(nil); beat != nil {
		return c.write(c.ack(all, node, beat.GetSequence()))
	}
	// Clients fail or a start waits until the agent knows, so do not wait for its next heartbeat.
	if c.acked == nil {
		return nil
	}
	clientsChange := len(c.hub.refusedServices(state, node)) != len(c.acked.GetRefused()) ||
		!slices.Equal(c.hub.untestedServices(state, node), c.acked.GetAwaitsTest())
	workEnded := !proto.Equal(health.WorkTime(node), c.acked.GetWorkTime())
	if clientsChange || workEnded || answersChanged(all, node, c.acked) || c.watchChanged(all) {
		return c.write(c.ack(all, node, c.acked.GetSequence()))
	}
	return nil
}

// watchChanged reports whether the agent lacks the newest list of the ports that it must test.
func (c *agentSession) watchChanged(all *common) bool {
	if all.state.Cluster().GetSchema() < schema.Sixth {
		return false
	}
	isSame := func(a, b *v1.WatchedPort) bool {
		return a.GetNode() == b.GetNode() && a.GetSilent() == b.GetSilent() && a.GetEndpoint() == b.GetEndpoint()
	}
	return !c.sentWatch || !slices.EqualFunc(c.watched, c.hub.cfg.Backends.Witnesses(all.state).Ports[c.node], isSame)
}

// reportAfterReturn writes the last heartbeat again when a node is no longer down. That change marks its
// services as starting, and they would get no clients until the next heartbeat.
func (c *agentSession) reportAfterReturn(n *v1.Node) {
	returned := n.GetReturnTime().AsTime()
	if returned.Equal(c.returned) {
		return
	}
	c.returned = returned
	// The agent may have returned through another member, and left this session with an old heartbeat.
	if time.Since(c.hub.lastHeard(c.entry)) < 2*c.hub.cfg.Heartbeat {
		c.reporting.soon()
	}
}

// catchUp waits until this member's state has everything that the cluster knew at the time of
// the call. It then wakes the sender.
func (c *agentSession) catchUp(ctx context.Context) {
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, writeWithin)
		err := c.hub.cfg.Fresh(limited)
		cancel()
		if err == nil {
			c.fresh.Store(true)
			c.sending.here()
			return
		}
		c.log().Debug("cannot check yet whether the agent is ahead of the cluster", "error", err)
		pause.For(ctx, c.hub.cfg.Heartbeat)
	}
}

// write sends one message. If the agent does not read it in time, the session ends.
func (c *agentSession) write(m *v1.SessionResponse) error {
	c.stuck.Reset(c.hub.cfg.WriteTimeout)
	defer c.stuck.Stop()
	return c.stream.Send(m)
}

func (c *agentSession) ack(all *common, n *v1.Node, sequence uint64) *v1.SessionResponse {
	rule := c.hub.cfg.Backends.Recent(all.state)
	c.acked = &v1.HeartbeatAck{
		Sequence: sequence, HasLeader: c.hub.cfg.HasLeader(), Trust: all.trust, Callers: all.callers(),
		Refused: c.hub.refusedServices(all.state, n), AwaitsTest: c.hub.untestedServices(all.state, n),
		Weights: map[string]uint32{}, NormalWeights: map[string]uint32{}, Covering: map[string]uint32{},
		GuardsStores: storesDaemons(all.state), StoreAnswers: storeAnswers(all, n), UserTable: userTable(all.state, n),
		QueueMove: node.RunningQueueMove(n), QueueTarget: queueTarget(all.state, n), QueueSources: c.hub.queueSources(all.state, n),
	}
	if refuses := len(c.acked.GetRefused())+len(c.acked.GetAwaitsTest()) > 0; refuses != c.refuses {
		c.refuses = refuses
		c.hub.noteRefusal(c.entry, refuses)
	}
	c.acked.FailedChecks, c.acked.FailureTime = rule.Peers.FailedChecks(n)
	c.acked.SharedFaults = rule.Peers.SharedFaults(n)
	c.acked.RepairRefusal = repairRefusal(all, n, c.acked.GetHasLeader())
	c.acked.AllowsRepairs = c.acked.GetRepairRefusal() == ""
	c.acked.Drained, c.acked.WorkTime = isDrained(n), health.WorkTime(n)
	c.acked.FailingDomains = all.domains().For(n)
	c.acked.SessionOrders = c.hub.sessionOrders(all, n)
	addIdentity(c.acked, all, n)
	if c.watchChanged(all) {
		c.watched, c.sentWatch = c.hub.cfg.Backends.Witnesses(all.state).Ports[c.node], true
		c.acked.Watch = &v1.PortWatch{Ports: c.watched}
	}
	for _, a := range n.GetAssignments() {
		if a.GetWanted() == v1.Wanted_WANTED_SERVING && !rule.Peers.AnyReady(n, a.GetService()) {
			c.acked.Outages = append(c.acked.Outages, a.GetService())
		}
		if steady, covers := rule.Peers.Covers(n, a.GetService()); covers {
			c.acked.Covering[a.GetService()] = steady
		}
		if rule.IsNeeded(n, a.GetService()) {
			c.acked.Needed = append(c.acked.Needed, a.GetService())
		}
		if weight := rule.Weight(n, a.GetService(), c.hub.scaledNow().percents[nodeService{c.node, a.GetService()}]); weight < 100 {
			c.acked.Weights[a.GetService()] = weight
			if normal := rule.NormalWeight(n, a.GetService()); normal > weight {
				c.acked.NormalWeights[a.GetService()] = normal
			}
		}
	}
	if revoked := all.state.RevokedMembers(); !slices.Equal(all.members, c.members) || !slices.Equal(revoked, c.revoked) {
		c.acked.Members, c.acked.RevokedMembers = all.members, revoked
		c.members, c.revoked = all.members, revoked
	}
	return &v1.SessionResponse{Message: &v1.SessionResponse_Ack{Ack: c.acked}}
}

// refusedServices returns the services for which a node must refuse new clients now. A member without
// a leader may have an old state, so it confirms no failure.
func (h *Hub) refusedServices(state *fsm.State, n *v1.Node) []*v1.RefusedService {
	if !slices.ContainsFunc(n.GetReports(), health.MayBeRefused) || !h.cfg.HasLeader() {
		return nil
	}
	// The rule may be older than n. Judged by older peers, each node of a shared fault would have to refuse.
	rule := h.cfg.Backends.Recent(state)
	at, known := slices.BinarySearchFunc(rule.Nodes, n.GetId(), func(o *v1.Node, id string) int { return strings.Compare(o.GetId(), id) })
	if !known {
		return nil
	}
	return rule.Refused(rule.Nodes[at], state.Later(h.cfg.Clock()))
}

// noteRefusal records whether an agent was told to refuse clients.
// untestedServices returns the value of HeartbeatAck.awaits_test. Without a leader, no test could end the wait.
func (h *Hub) untestedServices(state *fsm.State, n *v1.Node) []string {
	if len(n.GetUnproven()) == 0 || !h.cfg.HasLeader() {
		return nil
	}
	return h.cfg.Backends.Recent(state).Untested(n)
}

func (h *Hub) noteRefusal(l *sessionEntry, refuses bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if refuses && h.sessions[l.node] == l {
		h.refusing[l] = true
	} else {
		delete(h.refusing, l)
	}
}

// welcome returns the first message to an agent in a session.
func (h *Hub) welcome(state *fsm.State) *v1.Welcome {
	cluster, groupings := state.Cluster(), map[string]v1.Grouping{}
	for _, t := range state.UserTables() {
		groupings[t.GetStore()] = t.GetGrouping()
	}
	return &v1.Welcome{
		ClusterId: cluster.GetId(), Cluster: cluster.GetName(), Epoch: cluster.GetEpoch(), UserGroupings: groupings,
		HeartbeatInterval: durationpb.New(h.cfg.Heartbeat), Members: state.MemberAddresses(), RevokedMembers: state.RevokedMembers(),
	}
}
