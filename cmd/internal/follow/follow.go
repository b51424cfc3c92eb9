// Package follow waits for a cluster to settle or for a node to drain, and
// reports the progress. It reads only status and nodes, and must not know any
// command. Begin reading at Settled. A call blocks and starts no goroutine.
package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/cmd/internal/exit"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Interval is the pause between two reads of the status.
const Interval = 300 * time.Millisecond

// ErrReplaced means that a newer topology replaced the expected one.
var ErrReplaced = errors.New("another topology replaced it")

// Read reads the status once.
type Read func(ctx context.Context) (*v1.Status, error)

// Progress is called after each read. It gets the last status, the remaining work of a
// drain, and the error of the read.
type Progress func(s *v1.Status, left []string, lastError error)

// Settled waits until the cluster has settled on the revision, and returns the
// status. It continues to wait while no member answers or there is no leader.
// After a deadline, the error has exit.Deadline and says what is missing. If
// the cluster cannot settle until an operator does something, Settled ends
// early with exit.Blocked.
func Settled(ctx context.Context, revision uint64, read Read, progress Progress) (*v1.Status, error) {
	var last *v1.Status
	var blocker obstacle
	blocked := func(why *v1.Reason) error {
		return blockedError(fmt.Sprintf("revision %d is applied, but its rollout will not finish by itself", revision), why, otherSentences(last, why))
	}
	for {
		s, err := read(ctx)
		switch {
		case err == nil:
			last = s
			progress(s, nil, nil)
			now := s.GetTopology().GetRevision()
			if now > revision {
				replaced := fmt.Errorf("revision %d is applied now, and the rollout of revision %d never finished: %w", now, revision, ErrReplaced)
				if why := s.GetRollout().GetReverted(); why != nil {
					replaced = fmt.Errorf("%w\n  %s", replaced, reasons.Text(why))
				}
				return s, exit.Replaced(replaced, map[string]string{"revision": reasons.Number(now), "expected": reasons.Number(revision)})
			}
			if now == revision && s.GetSettled() && !s.GetStale() {
				return s, nil
			}
			if why := blocker.confirm(settleObstacle(ctx, s)); why != nil {
				return s, blocked(why)
			}
		case over(ctx):
		case Temporary(err):
			blocker = obstacle{}
			progress(last, nil, err)
		default:
			return last, fmt.Errorf("read status: %w", err)
		}
		if !pause.For(ctx, Interval) {
			if why := blocker.atDeadline(ctx); why != nil {
				return last, blocked(why)
			}
			return last, settleWaitError(ctx.Err(), revision, last)
		}
	}
}

// over reports whether a wait has ended. A call can fail for the deadline just before ctx does.
func over(ctx context.Context) bool {
	deadline, bounded := ctx.Deadline()
	late := bounded && !time.Now().Before(deadline)
	return late || ctx.Err() != nil
}

// Temporary reports whether the error is temporary.
func Temporary(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Aborted, codes.ResourceExhausted:
		return true
	default:
		return client.Reason(err) == client.NoLeader || errors.Is(err, context.DeadlineExceeded)
	}
}

func settleWaitError(cause error, revision uint64, last *v1.Status) error {
	if !errors.Is(cause, context.DeadlineExceeded) {
		return cause
	}
	text := fmt.Sprintf("revision %d is applied, but its rollout did not finish in time; the rollout goes on", revision)
	if sentences := reasons.Texts(reasons.Folded(last.GetSentences())); len(sentences) > 0 {
		text += "\n  " + strings.Join(sentences, "\n  ")
	}
	return exit.TimedOut(errors.New(text), last.GetSentences()...)
}
