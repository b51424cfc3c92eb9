package rpc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	peerv1 "roster/proto/roster/peer/v1"
	"roster/server/channel"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
)

const (
	// leaderTimeout is how long writes and linearizable reads wait for a leader. An
	// election within one site is faster. Once a member has had no leader for this long,
	// new calls fail immediately.
	leaderTimeout = 1500 * time.Millisecond
	// oldLeaderGrace is how long a call must have run before a leader change cancels it.
	// The old leader may be about to answer.
	oldLeaderGrace = 500 * time.Millisecond
	// writeTimeout is the timeout of a write, including retries. A leader whose disk hangs
	// shuts down before this timeout.
	writeTimeout = 30 * time.Second
	// retryPause is the pause between two attempts. A leader change ends the pause early.
	retryPause = 20 * time.Millisecond
)

// retryPolicy says whether a request to the leader may be repeated after it was interrupted.
type retryPolicy int

const (
	reads      retryPolicy = iota // repeated, since it changes nothing
	repeatable                    // repeated, since the state machine executes it only once
	once                          // not repeated if it may have been executed
)

func (k retryPolicy) timeout() time.Duration {
	if k == reads {
		return leaderTimeout
	}
	return writeTimeout
}

// withLeader calls do with the leader's client, which is nil if this member leads. It
// repeats the call until it succeeds, fails permanently, or takes too long. If the
// request may have been executed, the error says so.
func (l *LeaderClient) withLeader(caller context.Context, policy retryPolicy, do func(context.Context, peerv1.PeerServiceClient) error) error {
	ctx, cancel := context.WithTimeout(caller, policy.timeout())
	defer cancel()
	giveUp := time.After(leaderTimeout - l.raft.Leaderless())
	maybe := false // an attempt may have been executed
	for {
		changed := l.raft.LeaderChanged()
		leader, id, err := l.leader()
		sent := func() bool { return false }
		if err == nil {
			var attempt context.Context
			attempt, sent = client.Attempt(ctx)
			if err = l.whileLeads(attempt, id, func(ctx context.Context) error { return do(ctx, leader) }); err == nil {
				return nil
			}
		}
		unknown := errors.Is(err, raftnode.ErrUnknownOutcome) || rpcerror.Is(err, rpcerror.UnknownOutcome)
		broke := unknown || leader != nil && unreachable(err) || errors.Is(err, errReplaced)
		if policy != reads {
			maybe = maybe || unknown || sent() && (broke || ctx.Err() != nil)
		}
		notLeader := errors.Is(err, raftnode.ErrNotLeader) || rpcerror.Is(err, rpcerror.NotLeader)
		mayRepeat := !maybe || policy != once
		again := notLeader || broke && mayRepeat
		switch {
		case maybe && (!again || ctx.Err() != nil):
			return unknownOutcome(policy, err)
		case caller.Err() != nil:
			return fmt.Errorf("ask the leader: %w", caller.Err())
		case ctx.Err() != nil:
			return l.noLeader()
		case leader != nil && rpcerror.Is(err, rpcerror.Revoked):
			// This member was removed. Its caller must not take that for a fault of its own certificate.
			return rpcerror.New(codes.Unavailable, rpcerror.NoLeader, "the leader no longer accepts this member: nothing was written; ask another one (%s)", client.Sentence(err))
		case !again:
			return err
		}
		select {
		case <-giveUp:
			if maybe {
				return unknownOutcome(policy, err)
			}
			return l.noLeader()
		case <-ctx.Done():
		case <-changed:
		case <-time.After(retryPause):
		}
	}
}

// errReplaced ends a call to a leader once another member leads. Otherwise the call
// would wait many seconds for a suspended member, or for one behind a broken link.
var errReplaced = errors.New("another member leads now")

// whileLeads makes a call to the leader, and ends it with errReplaced soon after
// another member became leader. If this member leads, the call is local and ends by
// itself.
func (l *LeaderClient) whileLeads(ctx context.Context, leader string, call func(context.Context) error) error {
	if leader == l.self {
		return call(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	// A timer costs less than a goroutine, and most calls end before it fires.
	defer time.AfterFunc(oldLeaderGrace, func() {
		if l.WaitForOtherLeader(ctx, leader) {
			cancel(errReplaced)
		}
	}).Stop()
	err := call(ctx)
	if status.Code(err) == codes.Canceled && errors.Is(context.Cause(ctx), errReplaced) {
		return errReplaced
	}
	return err
}

// WaitForOtherLeader waits until another member is known to lead. It returns false if ctx
// ends first.
func (l *LeaderClient) WaitForOtherLeader(ctx context.Context, leader string) bool {
	for {
		changed := l.raft.LeaderChanged()
		if now, ok := l.raft.Leader(); ok && now != leader {
			return true
		}
		if !channel.Wait(ctx, changed) {
			return false
		}
	}
}

// unreachable reports whether the leader could not be reached, or was lost during the
// call. Errors that the leader itself returned do not count.
func unreachable(err error) bool {
	return status.Code(err) == codes.Unavailable && !rpcerror.Is(err, rpcerror.NotLeader) && !rpcerror.Is(err, rpcerror.NoLeader)
}

func (l *LeaderClient) noLeader() error {
	if id, ok := l.raft.Leader(); ok {
		return rpcerror.New(codes.Unavailable, rpcerror.NoLeader,
			"member %s leads, and did not confirm it within %s: nothing was written; nodes keep serving. See `roster status` on each member", id, leaderTimeout)
	}
	return rpcerror.New(codes.Unavailable, rpcerror.NoLeader,
		"the members have had no leader for %s or more: nothing was written; nodes keep serving. See `roster status` on each member", leaderTimeout)
}

func unknownOutcome(policy retryPolicy, err error) error {
	advice := "the same request id is safe to send again"
	if policy == once {
		advice = "look before you ask for it again"
	}
	return rpcerror.New(codes.Unavailable, rpcerror.UnknownOutcome,
		"the leader was lost in the middle: the change may or may not have happened; %s (%s)", advice, client.Sentence(err))
}

// leader returns the leader's client and its id. The client is nil if this member
// leads.
func (l *LeaderClient) leader() (peerv1.PeerServiceClient, string, error) {
	id, ok := l.raft.Leader()
	if !ok {
		return nil, "", raftnode.ErrNotLeader
	}
	if id == l.self {
		return nil, id, nil
	}
	member := l.machine.State().Member(id)
	if member == nil {
		return nil, id, raftnode.ErrNotLeader
	}
	leader, err := l.dial(member.GetAddress())
	return leader, id, err
}
