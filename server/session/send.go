package session

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/authority"
	"roster/server/problem"
)

// send sends the set whenever it has changed, and acknowledges the newest heartbeat. It
// looks only at the newest state, so a slow agent skips the states in between.
func (c *agentSession) send(ctx context.Context) error {
	welcome := c.hub.welcome(c.hub.cfg.Machine.State())
	c.members, c.revoked = welcome.GetMembers(), welcome.GetRevokedMembers()
	if err := c.write(&v1.SessionResponse{Message: &v1.SessionResponse_Welcome{Welcome: welcome}}); err != nil {
		return err
	}
	// sent is what the agent received last. It is nil at first.
	var sent *agentUpdate
	var fresh <-chan struct{}
	var acked *v1.HeartbeatAck // the last acknowledgement
	acknowledge := func(sequence uint64) error {
		ack := c.ack(c.hub.cfg.Machine.State(), sequence)
		acked = ack.GetAck()
		return c.write(ack)
	}
	for {
		state := c.hub.cfg.Machine.State()
		node, changed := state.NodeAndWatch(c.node)
		switch {
		case node == nil:
			return problem.New(codes.FailedPrecondition, problem.NodeRemoved, "node %s was removed from the cluster: what it runs is left running", c.node)
		case node.GetInstance() != c.instance, node.GetProcess() != c.process:
			return nodeTakenError(c.node, node.GetInstance())
		case node.GetRenamedTo() != "":
			return problem.New(codes.Unavailable, problem.Replaced, "the host of node %s was renamed to %s: what it runs is left running", c.node, node.GetRenamedTo())
		case state.Retired(c.node, c.instance):
			return problem.New(codes.FailedPrecondition, problem.NodeRemoved, "this agent of node %s was retired for another one; what it runs is left running", c.node)
		}
		freezes, freezesChanged := state.FreezesAndWatch()
		now := updateOf(state, node, freezes)
		switch {
		case node.GetUnconfirmed():
			// After a restore, the set may lack services that the agent runs. So the agent
			// must report first.
		case sent == nil && !c.held.before(now.version) && !c.fresh:
			// The agent's set is at least as new as this member's, so this member may lag. Even
			// with equal versions, the agent may know a newer freeze. Send no set until this
			// member has caught up. The set then shows the agent whether it is ahead.
			if fresh == nil {
				fresh = c.catchUp(ctx)
			}
		case sent == nil || now.newerThan(*sent):
			if err := c.write(now.message(node, state)); err != nil {
				return err
			}
			sent = &now
		}
		// Clients fail until the agent knows, so do not wait for its next heartbeat.
		if acked != nil && len(c.hub.refusedServices(state, node)) != len(acked.GetRefused()) {
			if err := acknowledge(acked.GetSequence()); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		case <-freezesChanged:
		case <-fresh:
			c.fresh, fresh = true, nil
		case sequence := <-c.acks:
			if err := acknowledge(sequence); err != nil {
				return err
			}
		}
	}
}

// catchUp returns a channel that is closed once this member's state has everything that
// the cluster knew at the time of the call.
func (c *agentSession) catchUp(ctx context.Context) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		for ctx.Err() == nil {
			limited, cancel := context.WithTimeout(ctx, writeWithin)
			err := c.hub.cfg.Fresh(limited)
			cancel()
			if err == nil {
				close(done)
				return
			}
			c.log.Debug("cannot check yet whether the agent is ahead of the cluster", "error", err)
			pause.For(ctx, c.hub.cfg.Heartbeat)
		}
	}()
	return done
}

// write sends one message. If the agent does not read it in time, the session ends.
func (c *agentSession) write(m *v1.SessionResponse) error {
	stuck := time.AfterFunc(c.hub.cfg.WriteTimeout, func() { c.end(errSlow) })
	defer stuck.Stop()
	return c.stream.Send(m)
}

func (c *agentSession) ack(state *fsm.State, sequence uint64) *v1.SessionResponse {
	ack := &v1.HeartbeatAck{Sequence: sequence, HasLeader: c.hub.cfg.HasLeader(), Trust: authority.TrustHash(state.Authorities())}
	node, counts := state.Node(c.node), c.hub.traffic.of(state)
	ack.Refused, ack.FailedChecks, ack.Weights = c.hub.refusedServices(state, node), counts.FailedChecks(node), counts.Weights(node)
	if members, revoked := state.MemberAddresses(), state.RevokedMembers(); !slices.Equal(members, c.members) || !slices.Equal(revoked, c.revoked) {
		ack.Members, ack.RevokedMembers = members, revoked
		c.members, c.revoked = members, revoked
	}
	return &v1.SessionResponse{Message: &v1.SessionResponse_Ack{Ack: ack}}
}

// welcome returns the first message to an agent in a session.
func (h *Hub) welcome(state *fsm.State) *v1.Welcome {
	cluster := state.Cluster()
	return &v1.Welcome{
		ClusterId: cluster.GetId(), Cluster: cluster.GetName(), Epoch: cluster.GetEpoch(),
		HeartbeatInterval: durationpb.New(h.cfg.Heartbeat), Members: state.MemberAddresses(), RevokedMembers: state.RevokedMembers(),
	}
}
