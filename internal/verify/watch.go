package verify

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

const (
	// DefaultInterval is the usual pause between two rounds.
	DefaultInterval = time.Minute
	// shortPause comes before an early round, and before a call to the members is tried again.
	shortPause = 10 * time.Second
	// usualRound is how long a round may delay the next report. After it, the last report is repeated,
	// so that a verifier that waits for silent servers does not count as silent itself.
	usualRound = 20 * time.Second
	// mostAwaited limits the early rounds that members may ask for in a row. Their wait may have a lasting cause.
	mostAwaited = 6
)

// Watch repeats rounds, and reports them to the members. Its only clock is package time.
type Watch struct {
	Name string
	// Interval is the longest pause between two rounds. It must be positive.
	Interval time.Duration
	// Round makes one round, as Verifier.Round does.
	Round func(context.Context, grpc.ClientConnInterface) (*v1.VerifyRound, error)
	// Logins has the login names of the accounts, by address. Members find the accounts' groups with them.
	Logins map[string]string
	// Log gets each change. It may be nil.
	Log *slog.Logger

	// last is the last round, and began is its start. ended is the end of the last attempt at one.
	last                  *v1.VerifyRound
	began, ended          time.Time
	nextRound, nextReport time.Time
	// awaited counts the reports in a row after which members have asked for a further round.
	awaited int
	// open has the services that rounds test. untested has those among them that get no clients until then.
	open, untested map[door]bool
	opened         chan struct{}
	logged         map[string]string
}

// RunFor works until ctx ends, or returns between two rounds after some time. The next call continues
// the watch, and may have another connection.
func (w *Watch) RunFor(ctx context.Context, members grpc.ClientConnInterface, length time.Duration) {
	if w.opened == nil {
		w.opened, w.logged = make(chan struct{}, 1), make(map[string]string)
	}
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	defer following.Wait()
	defer cancel()
	following.Go(func() { w.followBackends(ctx, members) })
	for began := time.Now(); ctx.Err() == nil && time.Since(began) < length; {
		select {
		case <-ctx.Done():
		case <-time.After(min(length-time.Since(began), time.Hour)):
		case <-w.opened:
			w.awaited = 0
			w.hurry()
		case <-w.reportDue():
			w.report(ctx, members)
		case <-time.After(time.Until(w.nextRound)):
			w.makeRound(ctx, members)
		}
	}
}

// followBackends signals when a node begins to get clients or to await a test, since a maintenance may wait for a
// round then.
func (w *Watch) followBackends(ctx context.Context, members grpc.ClientConnInterface) {
	watch := v1.NewBackendServiceClient(members).WatchBackends
	// If the watch is refused, so is the next round, which logs it.
	_ = client.Watch(ctx, "backends", watch, &v1.WatchBackendsRequest{}, func(now *v1.WatchBackendsResponse) error {
		open, untested := w.open, w.untested
		w.open, w.untested = openDoors(now.GetTraffic()), doorsWith(now.GetTraffic(), (*v1.BackendServer).GetAwaitsTest)
		if open != nil && (hasMore(w.open, open) || hasMore(w.untested, untested)) {
			select {
			case w.opened <- struct{}{}:
			default:
			}
		}
		return nil
	})
}

func (w *Watch) hurry() { w.nextRound = w.ended.Add(min(shortPause, w.Interval)) }

func (w *Watch) makeRound(ctx context.Context, members grpc.ClientConnInterface) {
	began := time.Now()
	round, err := w.awaitRound(ctx, members)
	if ctx.Err() != nil {
		return
	}
	w.ended = time.Now()
	w.nextRound = w.ended.Add(w.Interval)
	w.logCall("reading the nodes", err)
	if err != nil {
		w.hurry()
		return
	}
	if hasMore(resultsToConfirm(round), resultsToConfirm(w.last)) {
		w.hurry()
	}
	w.logRound(round)
	w.last, w.began = round, began
	w.report(ctx, members)
}

// awaitRound makes a round, and goes on reporting meanwhile.
func (w *Watch) awaitRound(ctx context.Context, members grpc.ClientConnInterface) (round *v1.VerifyRound, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		round, err = w.Round(ctx, members)
	}()
	for {
		select {
		case <-done:
			return round, err
		case <-w.reportDue():
			w.report(ctx, members)
		}
	}
}

// resultToConfirm is a result that the next round should confirm soon.
type resultToConfirm struct {
	path pathKey
	node string
	left bool
}

func resultsToConfirm(round *v1.VerifyRound) map[resultToConfirm]bool {
	all := make(map[resultToConfirm]bool)
	if round.GetFailure() != "" {
		all[resultToConfirm{}] = true
	}
	for _, r := range round.GetResults() {
		if left := r.GetObstacle() == v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT; left || mayBeFault(r) {
			all[resultToConfirm{keyOf(r), r.GetNode(), left}] = true
		}
	}
	return all
}

// hasMore reports whether a set has a member that the other lacks.
func hasMore[K comparable](set, other map[K]bool) bool {
	for member := range set {
		if !other[member] {
			return true
		}
	}
	return false
}

// reportDue never fires before the first round, or once the last one is older than any round can explain.
func (w *Watch) reportDue() <-chan time.Time {
	if w.last == nil || time.Since(w.began) > w.Interval+2*longestRound {
		return nil
	}
	return time.After(time.Until(w.nextReport))
}

func (w *Watch) report(ctx context.Context, members grpc.ClientConnInterface) {
	call, cancel := limitCall(ctx)
	defer cancel()
	longest := w.Interval + usualRound
	w.nextReport = time.Now().Add(longest)
	answer, err := v1.NewVerifyServiceClient(members).ReportVerifier(call, &v1.ReportVerifierRequest{
		Name: w.Name, Round: w.last, Age: durationpb.New(time.Since(w.began)), Interval: durationpb.New(longest), Logins: w.Logins,
	})
	switch {
	case err != nil:
		w.nextReport = time.Now().Add(shortPause)
	case !answer.GetAwaited():
		w.awaited = 0
	case w.awaited < mostAwaited:
		w.awaited++
		w.hurry()
	}
	if ctx.Err() == nil {
		w.logCall("reporting to the members", err)
	}
}
