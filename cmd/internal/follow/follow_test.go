package follow_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func at(revision uint64, settled bool, sentences ...*v1.Reason) *v1.Status {
	return &v1.Status{Topology: &v1.StatusTopology{Revision: revision}, Settled: settled, Sentences: sentences}
}

// withProblems returns a status with the problems that a member would send for its sentences.
func withProblems(s *v1.Status) *v1.Status {
	if len(s.GetSentences()) == 0 || len(s.GetProblems()) > 0 {
		return s
	}
	s = proto.CloneOf(s)
	for _, r := range s.GetSentences() {
		s.Problems = append(s.Problems, &v1.Problem{Cause: r, Subject: explain.Subject(r)})
	}
	explain.MarkWaits(s.GetProblems(), s.GetRollout())
	return s
}

type step struct {
	status *v1.Status
	err    error
}

// steps returns a function that returns each step in turn, and then repeats the
// last one.
func steps(all ...step) follow.Read {
	return func(context.Context) (*v1.Status, error) {
		now := all[0]
		if len(all) > 1 {
			all = all[1:]
		}
		return withProblems(now.status), now.err
	}
}

func TestItWaitsForTheRevisionToSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stale := at(4, true)
		stale.Stale = true
		seen := 0
		got, err := follow.Settled(t.Context(), 4,
			steps(step{status: at(3, true)}, step{status: at(4, false)}, step{status: stale}, step{status: at(4, true)}),
			func(*v1.Status, []string, error) { seen++ })
		if err != nil || !got.GetSettled() || got.GetStale() {
			t.Fatalf("it ended with %v, %v", got, err)
		}
		if seen != 4 {
			t.Errorf("%d statuses were shown, not 4", seen)
		}
	})
}

func TestItOutlivesTheLossOfTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backoffs := 0
		_, err := follow.Settled(t.Context(), 4,
			steps(step{err: status.Error(codes.Unavailable, "no leader")}, step{err: status.Error(codes.DeadlineExceeded, "slow")}, step{status: at(4, true)}),
			func(_ *v1.Status, _ []string, lastError error) {
				if lastError != nil {
					backoffs++
				}
			})
		if err != nil {
			t.Fatal(err)
		}
		if backoffs != 2 {
			t.Errorf("lastError was shown %d times, not 2", backoffs)
		}
	})
}

func TestARefusalEndsItAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := follow.Settled(t.Context(), 4, steps(step{err: status.Error(codes.PermissionDenied, "you may not")}), ignoreProgress)
		if err == nil || time.Since(began) != 0 {
			t.Errorf("it ended with %v after %s", err, time.Since(began))
		}
	})
}

func TestTheDeadlineSaysWhatWasWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := follow.Settled(ctx, 4, steps(step{status: at(4, false, reasons.Quote("imap waits for node-2"))}), ignoreProgress)
		if exit.Code(err) != exit.Deadline || !strings.Contains(err.Error(), "imap waits for node-2") {
			t.Errorf("it ended with %d, %v", exit.Code(err), err)
		}
	})
}

func TestARevertEndsItWithTheCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reverted := at(5, true)
		reverted.Rollout = &v1.Rollout{Reverted: reasons.Quote("exit status 1")}
		_, err := follow.Settled(t.Context(), 4, steps(step{status: reverted}), ignoreProgress)
		if !errors.Is(err, follow.ErrReplaced) || !strings.Contains(err.Error(), "exit status 1") {
			t.Errorf("it ended with %v", err)
		}
	})
}

func TestAnotherRevisionEndsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := follow.Settled(t.Context(), 4, steps(step{status: at(5, true)}), ignoreProgress)
		if !errors.Is(err, follow.ErrReplaced) {
			t.Errorf("it ended with %v", err)
		}
	})
}
