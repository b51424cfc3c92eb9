package leader

import (
	"context"
	"time"

	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// propose writes a command, and reports whether it changed anything. It records the
// result in the backoff for that kind of command.
func (l *Loop) propose(ctx context.Context, retry *backoff, command *storev1.Command) (changed bool) {
	changed = l.write(ctx, command)
	retry.after(changed, time.Now())
	return changed
}

// write is like propose, without a backoff. Several goroutines may call it at once.
func (l *Loop) write(ctx context.Context, command *storev1.Command) (changed bool) {
	limited, cancel := context.WithTimeout(ctx, proposalTimeout)
	defer cancel()
	result, err := l.cfg.Proposer.Propose(limited, l.cfg.Caller, "", command)
	if err != nil {
		if ctx.Err() == nil {
			l.cfg.Logger.Warn("proposal not written", "error", err)
		}
		return false
	}
	return l.accepted(result)
}

// hasQuorum asks the other members. A leader notices a lost quorum only after its lease. An entry that
// it appends meanwhile commits when the quorum returns, although the nodes that it counts may be gone.
func (l *Loop) hasQuorum(ctx context.Context) bool {
	if l.cfg.ReadIndex == nil {
		return true
	}
	limited, cancel := context.WithTimeout(ctx, proposalTimeout)
	defer cancel()
	_, _, err := l.cfg.ReadIndex(limited)
	if err != nil && ctx.Err() == nil {
		l.cfg.Logger.Warn("moves wait for a quorum", "error", err)
	}
	return err == nil
}

// accepted logs the refusals in a result, and reports whether the command changed anything.
func (l *Loop) accepted(result *storev1.Result) bool {
	if refusal := result.GetRefusal(); refusal != nil {
		l.cfg.Logger.Warn("proposal refused", "reason", reasons.Text(refusal.GetReason()))
		return false
	}
	for _, part := range result.GetParts() {
		l.cfg.Logger.Warn("part of a proposal refused", "node", part.GetNode(), "service", part.GetService(), "reason", reasons.Text(part.GetMessage()))
	}
	return result.GetChanged()
}

const (
	firstPause   = 100 * time.Millisecond
	longestPause = 2 * time.Second
)

// backoff is a retry backoff for proposals that were refused or changed nothing. Even a
// refused command is a log entry, and wakes the loop again. The pause doubles until a
// proposal changes something.
type backoff struct {
	until time.Time
	tries int
}

func (b *backoff) waiting(now time.Time) bool { return now.Before(b.until) }

// after records the result of a proposal.
func (b *backoff) after(done bool, now time.Time) {
	if done {
		*b = backoff{}
		return
	}
	b.until = now.Add(pause.Doubled(firstPause, longestPause, b.tries))
	b.tries++
}
