package link

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"roster/proto/pause"
)

const (
	// firstRetry and longestRetry limit the pause after no member could be
	// reached.
	firstRetry   = 200 * time.Millisecond
	longestRetry = 2 * time.Second
	// refusedRetry is the longest pause if members answered but refused the
	// session.
	refusedRetry = 5 * time.Second
	// stableSessionAge is the age after which a lost session no longer counts as a
	// failure to connect.
	stableSessionAge = 5 * time.Second
	// repeatLogAfter is the minimum time before the same error is logged again.
	repeatLogAfter = time.Minute
)

// errNoCandidate is returned if the agent knows no member address.
var errNoCandidate = errors.New("no usable member address; without TLS, the agent connects only to loopback addresses")

// keepSession keeps a session with one of the members until ctx ends. Without a
// session the agent continues to apply the set that it has.
func (l *Link) keepSession(ctx context.Context) {
	var next *session
	failureLog := sessionErrors{logger: l.log}
	lost, failures, heartbeat := "", 0, defaultHeartbeat
	for ctx.Err() == nil {
		s := next
		next = nil
		if s == nil {
			var err error
			if s, err = l.connect(ctx, lost); err != nil {
				failures++
				failureLog.log(err)
				l.tellState(failedState(err))
				pause.For(ctx, pause.Jitter(retryPause(err, failures, heartbeat)))
				continue
			}
		}
		failureLog.last, heartbeat = "", s.heartbeat
		l.log.Info("session", "member", s.address)
		began := time.Now()
		var err error
		if next, err = s.run(ctx); err != nil && ctx.Err() == nil {
			failureLog.log(err)
			l.tellState(failedState(err))
			lost = s.address
			if failures++; time.Since(began) >= stableSessionAge {
				failures = 0
			}
			// Many agents may have lost the same member. The random pause
			// spreads their new connections.
			pause.For(ctx, pause.Jitter(retryPause(err, failures, heartbeat)))
		}
	}
	if next != nil {
		next.close()
	}
}

// retryPause returns the maximum pause after the given number of consecutive failures. A new
// leader suspects a node after two heartbeats, so the agent calls again within one.
func retryPause(err error, failures int, heartbeat time.Duration) time.Duration {
	longest := min(longestRetry, heartbeat)
	if refused(err) {
		longest = refusedRetry
	}
	return pause.Doubled(firstRetry, longest, failures)
}

// connect tries every known member once, in random order. The member whose
// session was lost is tried last, because a dead host may take the whole
// timeout.
func (l *Link) connect(ctx context.Context, lost string) (*session, error) {
	var errs []error
	candidates := l.membership.candidates()
	if i := slices.Index(candidates, lost); i >= 0 {
		candidates = append(slices.Delete(candidates, i, i+1), lost)
	}
	for _, address := range candidates {
		s, err := l.open(ctx, address)
		if err == nil {
			return s, nil
		}
		errs = append(errs, err)
	}
	if len(errs) == 0 {
		return nil, errNoCandidate
	}
	// The errors are sorted, so that the log can recognise a repeated error
	// although the order of the members is random.
	slices.SortFunc(errs, func(x, y error) int { return strings.Compare(x.Error(), y.Error()) })
	return nil, errors.Join(errs...)
}
