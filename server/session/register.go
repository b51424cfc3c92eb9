package session

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// checkCluster refuses agents of another cluster. It accepts an agent whose set is newer
// than the cluster's, so that the agent can report that it is ahead.
func (h *Hub) checkCluster(hello *v1.Hello) error {
	cluster := h.cfg.Machine.State().Cluster()
	if cluster == nil {
		return rpcerror.New(codes.Unavailable, rpcerror.NoLeader, "this member has not reached its cluster yet: try another member")
	}
	if id := hello.GetClusterId(); id != "" && id != cluster.GetId() {
		return rpcerror.New(codes.FailedPrecondition, rpcerror.WrongCluster,
			"the agent of %s belongs to cluster %s, this is %s (%s): point it at its own members, or give it an empty data folder",
			hello.GetNode(), id, cluster.GetId(), cluster.GetName())
	}
	return nil
}

// register writes the agent's registration, unless the state already has it. So agents
// that only reconnect cause no writes. On success, this member's state includes the
// agent. If the record is later missing or names another agent, the cause is therefore a
// real change and not replication lag.
func (h *Hub) register(ctx context.Context, hello *v1.Hello) error {
	state := h.cfg.Machine.State()
	command := registration(ctx, hello)
	state.DropNewerFields(command)
	if state.AlreadyRegistered(command) && !state.Retired(hello.GetNode(), hello.GetInstance()) {
		return nil
	}
	if err := checkValues(state.Node(hello.GetNode()), hello); err != nil {
		return err
	}
	if pause := h.writes.take(hello.GetNode(), time.Now()); pause > 0 {
		return rpcerror.New(codes.Unavailable, rpcerror.Busy,
			"node %s registered too often in the last seconds, each time as another agent or with another config: try again", hello.GetNode())
	}
	if err := h.awaitFormerName(ctx, command); err != nil {
		return err
	}
	err := h.proposeRegistration(ctx, command)
	if client.Reason(err) == reasons.NodeInUse && h.awaitSessionEnd(ctx, hello.GetNode()) {
		err = h.proposeRegistration(ctx, command)
	}
	if client.Reason(err) == reasons.NodeInUse {
		h.recordSecondAgent(ctx, command)
	}
	if err == nil && h.cfg.Machine.State().Node(hello.GetNode()).GetTrust() != hello.GetTrust() {
		// In schema 1, a renamed node keeps the trust hash of its former name. A replacement
		// of the authority would wait for it forever.
		err = h.proposeRegistration(ctx, command)
	}
	return err
}

// registerAgain adds to the node's record what the Hello could not store under an older
// schema. It does nothing unless the cluster's schema has risen since the registration.
func (c *agentSession) registerAgain(ctx context.Context) {
	state := c.hub.cfg.Machine.State()
	if c.first == nil || state.Cluster().GetSchema() <= c.schema {
		return
	}
	hello := proto.CloneOf(c.first)
	hello.Generation = state.Node(c.node).GetReportedGeneration()
	if err := c.hub.register(ctx, hello); err != nil {
		c.log().Debug("not registered under the new schema yet", "error", err)
		return
	}
	c.schema = state.Cluster().GetSchema()
}

func registration(ctx context.Context, hello *v1.Hello) *storev1.RegisterNode {
	return &storev1.RegisterNode{
		Id: hello.GetNode(), Instance: hello.GetInstance(), Claims: proto.CloneOf(hello.GetClaims()), Version: hello.GetVersion(),
		ReportedGeneration: hello.GetGeneration(), Process: hello.GetProcess(), Address: callerHost(ctx), Trust: hello.GetTrust(),
		Capability: hello.GetCapability(), BootId: hello.GetBootId(),
	}
}

// proposeRegistration makes the leader register the agent, even if that changes nothing. It returns
// when this member has applied the registration.
func (h *Hub) proposeRegistration(ctx context.Context, c *storev1.RegisterNode) error {
	limited, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	select {
	case h.registering <- struct{}{}:
		defer func() { <-h.registering }()
	case <-limited.Done():
		return errBusy
	}
	result, err := h.cfg.Proposer.Propose(limited, auth.Caller(ctx).URI(), "", fsm.Command(c))
	if err == nil && result.GetRefusal() != nil {
		return rpcerror.FromRefusal(result.GetRefusal())
	}
	if err == nil {
		err = h.waitApplied(limited, result.GetIndex())
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return sessionError(ctx)
	case status.Code(err) != codes.Unknown:
		return err
	default:
		// Whatever the error was, the agent can safely try again, with this member or another
		// one.
		return rpcerror.New(codes.Unavailable, rpcerror.NoLeader, "node %s was not registered: %v: try another member", c.GetId(), err)
	}
}

// callerHost returns the address that a call comes from, without the port.
func callerHost(ctx context.Context) string {
	p, ok := peer.FromContext(ctx)
	if !ok || p.Addr == nil {
		return ""
	}
	host, _, _ := net.SplitHostPort(p.Addr.String()) // it is empty after an error
	return host
}
