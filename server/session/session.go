// Package session owns the agents' streams on one member. It performs the handshake,
// sends each agent its newest set, writes what agents report, and tells the leader
// which agents are connected. It does not decide what a node should serve, and it
// changes the state only through a Proposer. Any error ends the session, and the agent
// then opens a new one.
//
// Begin reading at Hub.Session. Everything exported is safe for concurrent use. No lock
// is held while a message is sent.
package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/fsm"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

const (
	// helloWithin is how long a stream may be open before its Hello arrives.
	helloWithin = 10 * time.Second
	// writeWithin bounds one proposal for an agent.
	writeWithin = 10 * time.Second
)

// Session implements AgentService.
func (h *Hub) Session(stream v1.AgentService_SessionServer) error {
	// Check the rate limit first, so that refusing an agent is cheap.
	if h.handshakes.take("", time.Now()) > 0 {
		return errBusy
	}
	ctx, end := context.WithCancelCause(stream.Context())
	defer end(nil)
	c := newAgentSession(ctx, h, stream, end)
	// This goroutine may outlive the handler: Recv unblocks only when the stream ends.
	go func() { end(c.receive()) }()

	hello, err := c.hello(ctx)
	if err != nil {
		return err
	}
	if err := auth.CheckNode(ctx, hello.GetNode()); err != nil {
		return err
	}
	if err := h.checkCluster(hello); err != nil {
		return err
	}
	if err := h.refuseOldAgent(hello); err != nil {
		return err
	}
	c.schema = h.cfg.Machine.State().Cluster().GetSchema()
	// A registration needs a large stack, which this goroutine would keep for the whole session.
	registered := make(chan error)
	go func() { registered <- h.register(ctx, hello) }()
	if err := <-registered; err != nil {
		return err
	}
	c.begin(hello)
	h.open(c.node, c.instance, c.entry)
	defer h.close(c.node, c.entry)
	h.cfg.Logger.Debug("session opened", "node", c.node, "instance", c.instance)
	err = c.run(ctx)
	h.cfg.Ports.Ended(ctx, c.node, func() bool { return h.hasSession(c.node) })
	c.log().Debug("session ended", "reason", err)
	return err
}

// agentSession is one agent's session. Besides the handler, it has one goroutine, the receiver.
// The sender and the reporter run only while they have work. If one fails, the others end too.
type agentSession struct {
	hub    *Hub
	stream v1.AgentService_SessionServer
	end    context.CancelCauseFunc
	entry  *sessionEntry
	hellos chan *v1.Hello

	sending, reporting serial
	// toAck is the newest heartbeat until it is acknowledged. toReport is the newest complete one.
	toAck, toReport atomic.Pointer[v1.Heartbeat]
	// fresh is true once catchUp has finished.
	fresh atomic.Bool

	// schema is the cluster's schema before the agent was last registered.
	schema uint32
	// Set by begin. first is nil if schema is the newest one.
	first    *v1.Hello
	node     string
	instance string
	process  string
	// held is the version of the set that the agent had when it connected.
	held version

	sender
	reporter
}

func newAgentSession(ctx context.Context, h *Hub, stream v1.AgentService_SessionServer, end context.CancelCauseFunc) *agentSession {
	c := &agentSession{hub: h, stream: stream, end: end, hellos: make(chan *v1.Hello, 1)}
	c.entry = &sessionEntry{end: end, wake: c.sending.soon}
	c.sending.spare = h.spare
	c.sending.run = func() {
		if err := c.send(ctx); err != nil {
			c.sending.stop()
			end(err)
		}
	}
	c.reporting.run = func() { c.report(ctx) }
	return c
}

func (c *agentSession) log() *slog.Logger {
	return c.hub.cfg.Logger.With("node", c.node, "instance", c.instance)
}

// hello waits for the first message.
func (c *agentSession) hello(ctx context.Context) (*v1.Hello, error) {
	select {
	case hello := <-c.hellos:
		return hello, nil
	case <-ctx.Done():
		return nil, sessionError(ctx)
	case <-time.After(helloWithin):
		return nil, rpcerror.New(codes.DeadlineExceeded, rpcerror.Deadline, "no Hello within %s", helloWithin)
	}
}

// begin stores what the Hello says about the agent.
func (c *agentSession) begin(hello *v1.Hello) {
	if c.schema < fsm.Schema {
		c.first = hello
	}
	c.node, c.instance, c.process = hello.GetNode(), hello.GetInstance(), hello.GetProcess()
	c.held = version{hello.GetEpoch(), hello.GetGeneration()}
}

// run serves the session until it ends. It does not wait for the sender and the
// receiver. They may block in Send and Recv until the stream ends, and the stream ends
// only when this handler returns.
func (c *agentSession) run(ctx context.Context) error {
	c.sending.start()
	c.reporting.start()
	c.watchSilence(ctx)
	c.sending.stop()
	c.reporting.stop()
	c.reporting.runs.Wait()
	return sessionError(ctx)
}

// maxMissedHeartbeats is how many heartbeats an agent may miss before its session ends. The agent
// or the connection is then gone, although the kernel has not noticed it.
const maxMissedHeartbeats = 5

// watchSilence ends the session if the agent has sent nothing for too long. It checks twice.
// If this process was paused, it needs a moment to read the messages that arrived
// during the pause.
func (c *agentSession) watchSilence(ctx context.Context) {
	beat := c.hub.cfg.Heartbeat
	left := func() time.Duration { return maxMissedHeartbeats*beat - time.Since(c.hub.lastHeard(c.entry)) }
	for pause.For(ctx, left()) {
		if left() <= 0 && pause.For(ctx, beat) && left() <= 0 {
			c.end(errSilent)
			return
		}
	}
}

// receive reads the Hello, then heartbeats, until the stream ends.
func (c *agentSession) receive() error {
	first, err := c.stream.Recv()
	if err != nil {
		return err
	}
	if err := cmp.Or(checkHello(first), sanitize(first)); err != nil {
		return err
	}
	c.hellos <- first.GetHello()
	for {
		m, err := c.stream.Recv()
		if err != nil {
			return err
		}
		beat := m.GetHeartbeat()
		if beat == nil {
			return rpcerror.Invalid("after the Hello, a session takes heartbeats only")
		}
		c.hub.takeFigures(c.entry, beat)
		if err := sanitize(m); err != nil {
			return err
		}
		c.hub.cfg.Machine.State().DropNewerFields(beat)
		if !storesDaemons(c.hub.cfg.Machine.State()) {
			beat.Daemons = nil
		}
		c.completeHealth(beat)
		c.hub.touch(c.entry, beat)
		if complete(beat) {
			c.heard(beat)
		}
		c.toAck.Store(beat)
		c.sending.here()
	}
}

var (
	errBusy     = rpcerror.New(codes.Unavailable, rpcerror.Busy, "busy, try another member")
	errReplaced = rpcerror.New(codes.Aborted, rpcerror.Replaced, "the agent opened another session")
	errSlow     = rpcerror.New(codes.ResourceExhausted, rpcerror.SlowReader, "the agent does not read")
	errSilent   = rpcerror.New(codes.Unavailable, rpcerror.Silent, "the agent has not reported for %d heartbeats", maxMissedHeartbeats)
)

func nodeTakenError(node, instance string) error {
	return rpcerror.New(codes.AlreadyExists, rpcerror.NodeTaken, "node %s now belongs to another agent (instance %s)", node, instance)
}

// sessionError returns the error with which a session ends.
func sessionError(ctx context.Context) error {
	cause := context.Cause(ctx)
	switch {
	case cause == nil, errors.Is(cause, io.EOF):
		// The agent closed its side of the stream.
		return nil
	case errors.Is(cause, context.Canceled), errors.Is(cause, context.DeadlineExceeded):
		return status.FromContextError(cause).Err()
	default:
		return cause
	}
}
