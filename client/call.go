package client

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/naming"
	"roster/proto/pause"
)

// ClusterIDKey is the metadata key of the cluster id that a call is meant for.
const ClusterIDKey = "roster-cluster-id"

// After all members failed in a round, the client pauses. The pause is a random part of
// a bound, which doubles with each round from firstPause to lastPause.
const (
	firstPause = 50 * time.Millisecond
	lastPause  = time.Second
)

// Invoke makes a unary call to any member. It begins with the one that answered last.
// After UNAVAILABLE, or if a member stops answering, it tries the others in turn. It
// stops when the context ends, or when it has reached no member for Config.GiveUp, and
// returns an *UnansweredError. It returns that error at once if trust is missing at
// every member, or if every member was dialled in the wrong way. If a member gave no
// answer, for whatever reason, the next call begins with another one.
//
// A call that may have reached a member is repeated only if that is safe. It must be a
// read, or carry a request id.
func (c *Client) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	ctx = c.outgoing(ctx)
	safe := repeatable(method, args)
	write := !reads(method)
	unanswered := &UnansweredError{}
	// search is how long a member last looked for a leader.
	var search time.Duration
	// failingSince is when members began to be unable to do the call. A member returns
	// NO_LEADER only after it waited for an election, so a read gives up then. A write
	// waits longer.
	failingSince := time.Now()
	for round := 0; ; round++ {
		members, err := c.round()
		if err != nil {
			return err
		}
		if unanswered.noLeader() && endsBeforeSearch(ctx, search) {
			return unanswered
		}
		for _, m := range members {
			began := time.Now()
			attempt, end := c.leaveInTime(ctx, m, members, safe)
			sent, err := c.invoke(attempt, m, method, args, reply, opts)
			end()
			if Reason(err) == NoLeader {
				search = time.Since(began)
			}
			if sent && (write || Reason(err) != NoLeader) {
				failingSince = time.Now()
			}
			switch {
			case ended(err) && contextEnd(ctx) != nil:
				c.avoid(m)
				unanswered.interrupted(m.address, sent, write && sent)
				unanswered.Cause = contextEnd(ctx)
				return unanswered
			case !unavailable(err):
				c.prefer(m)
				return err
			}
			c.avoid(m)
			unanswered.add(m.address, err, write && sent)
			c.log.DebugContext(ctx, "member did not do a call", "member", m.address, "method", method, "err", err)
			if sent && !safe && Reason(err) != NoLeader {
				return &UnknownOutcomeError{Member: m.address, Err: err}
			}
		}
		if unanswered.permanent() || c.config.GiveUp > 0 && time.Since(failingSince) >= c.config.GiveUp {
			return unanswered
		}
		if !pause.For(ctx, pause.Jitter(pause.Doubled(firstPause, lastPause, round))) {
			unanswered.Cause = ctx.Err()
			return unanswered
		}
	}
}

// invoke makes one attempt at one member. It reports whether the request may have
// reached the member.
func (c *Client) invoke(ctx context.Context, m *member, method string, args, reply any, opts []grpc.CallOption) (bool, error) {
	conn, err := m.acquire()
	if err != nil {
		// This happens only if the client is closed.
		return false, status.Error(codes.Unavailable, err.Error())
	}
	attempt, sent := Attempt(ctx)
	var header metadata.MD
	own := append(opts[:len(opts):len(opts)], grpc.Header(&header))
	err = conn.Invoke(attempt, method, args, reply, own...)
	c.storeClusterTime(header)
	c.storeClusterName(header)
	c.storeMembers(header)
	if err != nil && !sent() {
		err = DiagnoseDial(ctx, m.address, c.config.TLS != nil, err, nil)
	}
	return sent(), err
}

// NewStream opens a stream on the member that answered last, or on the first other
// member that it can reach. It tries each member once, without a pause. A stream lasts
// as long as its context, so the context cannot say when to give up. An open stream
// stays on its member, and the client never opens it again by itself. After
// UNAVAILABLE, the next call begins with another member.
func (c *Client) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	ctx = c.outgoing(ctx)
	members, err := c.round()
	if err != nil {
		return nil, err
	}
	unanswered := &UnansweredError{}
	for _, m := range members {
		s, err := c.open(ctx, m, desc, method, opts)
		if err == nil {
			c.prefer(m)
			storeOpenedOn(ctx, m)
			return s, nil
		}
		if unavailable(err) || ended(err) {
			c.avoid(m)
		}
		if !unavailable(err) {
			return nil, err
		}
		unanswered.add(m.address, err, false)
		c.log.DebugContext(ctx, "member did not open a stream", "member", m.address, "method", method, "err", err)
	}
	unanswered.Cause = ctx.Err()
	return nil, unanswered
}

// outgoing adds the metadata that every call carries.
func (c *Client) outgoing(ctx context.Context) context.Context {
	if c.config.ClusterID == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, ClusterIDKey, c.config.ClusterID)
}

// storeClusterTime stores the cluster's time from a reply.
func (c *Client) storeClusterTime(header metadata.MD) {
	for _, v := range header.Get(TimeHeader) {
		// Ignore times before 1970, and times that do not fit into a UUIDv7.
		if ms, err := strconv.ParseInt(v, 10, 64); err == nil && ms > 0 && ms < 1<<48 {
			c.clock.observe(time.UnixMilli(ms), time.Now())
		}
	}
}

// storeClusterName stores the cluster's name from a reply, unless it is not a valid one.
func (c *Client) storeClusterName(header metadata.MD) {
	for _, name := range header.Get(ClusterHeader) {
		if fault, _ := naming.Cluster(name); fault == "" {
			c.mu.Lock()
			c.clusterName = name
			c.mu.Unlock()
		}
	}
}

func unavailable(err error) bool { return status.Code(err) == codes.Unavailable }

// ended reports whether an error can mean that the context ended.
func ended(err error) bool {
	code := status.Code(err)
	return code == codes.Canceled || code == codes.DeadlineExceeded
}

// contextEnd returns how the context ended, or is about to end. It returns nil if the context
// continues. The member has the same deadline, and may notice it a moment earlier.
func contextEnd(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && ctx.Err() == nil && time.Until(deadline) < 100*time.Millisecond {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// endsBeforeSearch reports whether the context ends before a member can look for a leader once
// more. search is how long that took the last time. The client then returns the known
// error, which says more than a call that is interrupted.
func endsBeforeSearch(ctx context.Context, search time.Duration) bool {
	deadline, ok := ctx.Deadline()
	return ok && time.Until(deadline) < search+search/2
}

// ListAll calls a list method until it has all pages, and returns them as one answer.
// It changes the request.
func ListAll[Request, Response proto.Message](ctx context.Context, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	all, err := method(ctx, request)
	for err == nil {
		next := field(all, "next_page_token")
		token := all.ProtoReflect().Get(next)
		all.ProtoReflect().Clear(next)
		if token.String() == "" {
			return all, nil
		}
		request.ProtoReflect().Set(field(request, "page_token"), token)
		var page Response
		if page, err = method(ctx, request); err == nil {
			proto.Merge(all, page)
		}
	}
	return all, err
}

func field(m proto.Message, name protoreflect.Name) protoreflect.FieldDescriptor {
	return m.ProtoReflect().Descriptor().Fields().ByName(name)
}
