package raftnode

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"roster/proto/pause"
	"roster/server/channel"
)

// readAnswer is the result of one verification of leadership.
type readAnswer struct {
	index, term uint64
	err         error
}

// ReadIndex returns an index for a linearizable read. A state that has applied this
// index contains every write that was acknowledged before the call. ReadIndex works only
// on the leader. Waiting calls share one verification of the leadership, which starts
// after all of them have arrived.
func (n *Node) ReadIndex(ctx context.Context) (index, term uint64, err error) {
	if err := n.waitStarted(ctx); err != nil {
		return 0, 0, err
	}
	if err := ctx.Err(); err != nil { // select could choose the answer
		return 0, 0, fmt.Errorf("read index: %w", err)
	}
	answer := make(chan readAnswer, 1)
	select {
	case n.reads <- answer:
	case <-ctx.Done():
		return 0, 0, fmt.Errorf("read index: %w", ctx.Err())
	case <-n.done:
		return 0, 0, ErrStopping
	}
	select {
	case a := <-answer:
		return a.index, a.term, a.err
	case <-ctx.Done():
		return 0, 0, fmt.Errorf("read index: %w", ctx.Err())
	case <-n.gone:
		return 0, 0, ErrStopping
	}
}

// readLoop answers ReadIndex calls in batches, with one verification per batch.
func (n *Node) readLoop(ctx context.Context) {
	for first := range channel.Values(ctx, n.reads) {
		waiting := []chan readAnswer{first}
	gather:
		for {
			select {
			case more := <-n.reads:
				waiting = append(waiting, more)
			default:
				break gather
			}
		}
		var a readAnswer
		a.index, a.term, a.err = n.verify(ctx)
		for _, answer := range waiting {
			answer <- a
		}
	}
}

// verify computes a read index in three steps, whose order matters. First it waits until
// an entry of this term is committed: before that, the commit index may miss entries
// that earlier leaders acknowledged. Then it reads the commit index. Last it verifies
// the leadership, to prove that no newer leader had committed further entries.
func (n *Node) verify(ctx context.Context) (index, term uint64, err error) {
	current, err := n.readyLeadership(ctx)
	if err != nil {
		return 0, 0, err
	}
	term = current.term
	if n.raft().CurrentTerm() != term {
		return 0, 0, n.notLeader()
	}
	commit, noted := n.raft().CommitIndex(), n.transport.now()
	if err := n.waitForMajority(current, noted); err != nil {
		return 0, 0, fmt.Errorf("read index: %w (%w)", ErrNotLeader, err)
	}
	if n.raft().CurrentTerm() != term {
		return 0, 0, n.notLeader()
	}
	return n.lastCommand(commit), term, nil
}

// waitForMajority waits until a majority has accepted this member as the leader. Only
// answers to messages sent after the logical time moment count. The wait can be long,
// for example if a disk hangs. It fails when the leadership ends.
func (n *Node) waitForMajority(r *leadership, moment uint64) error {
	for try := 1; ; try++ {
		// VerifyLeader makes raft send messages at once, and fails if the leadership is
		// lost. But raft also counts answers to earlier messages, see ackTrackingTransport.
		if err := n.wait(r.ctx, "verify leadership", func() error { return n.raft().VerifyLeader().Error() }); err != nil {
			return err
		}
		voters := n.Voters()
		votes := n.transport.acksSince(moment, r.term, voters)
		if slices.Contains(voters, n.cfg.Identity.ID) {
			votes++ // its own
		}
		if votes > len(voters)/2 {
			return nil
		}
		// Raft counts members without a vote too. While only they answer, each try returns at once.
		if try >= quickVerifications && !pause.For(r.ctx, n.timing.commit) {
			return r.ctx.Err()
		}
	}
}

// quickVerifications is how many verifications of one read follow each other without a pause.
const quickVerifications = 8

// lastCommand returns the index of the newest command at or before index. Raft's
// internal entries never reach the state machine, so a reader must not wait for them.
func (n *Node) lastCommand(index uint64) uint64 {
	var entry raft.Log
	for ; index > n.replica.index(); index-- {
		if n.store.peek(index, &entry) != nil {
			break // it was deleted, so a snapshot that was applied here has it
		}
		if entry.Type == raft.LogCommand {
			return index
		}
	}
	return min(index, n.replica.index())
}

// WaitApplied waits until this member's state machine has applied everything up to
// index. That entry may be internal to raft, such as a barrier or a configuration.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	if err := n.waitStarted(ctx); err != nil {
		return err
	}
	for {
		changed := n.cfg.Machine.Changed()
		if n.hasApplied(index) {
			return nil
		}
		// Raft's internal entries do not signal changed, so also poll.
		select {
		case <-changed:
		case <-time.After(n.timing.commit / 2):
		case <-ctx.Done():
			return fmt.Errorf("wait for entry %d (at %d): %w", index, n.replica.index(), ctx.Err())
		case <-n.done:
			return ErrStopping
		}
	}
}

func (n *Node) hasApplied(index uint64) bool {
	if n.replica.index() >= index {
		return true
	}
	// Raft may have given entries to the machine's goroutine that are not applied yet.
	return n.raft().AppliedIndex() >= index && n.replica.index() >= n.lastCommand(index)
}
