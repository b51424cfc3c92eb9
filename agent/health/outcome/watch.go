package outcome

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"roster/agent/health/check"
	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
)

const (
	// Interval is the pause between attempts. The services of a daemon share a read of its log for half of that.
	Interval = 2 * time.Second
	// RecordFile is the file in a daemon's folder with the verdicts about its present process.
	RecordFile = "check-clients.json"
)

// Watch judges the services of one daemon. It is safe for concurrent use.
type Watch struct {
	record string

	// reading protects the follower, which may wait for the daemon's tools.
	reading  sync.Mutex
	follower follower

	mu      sync.Mutex
	tallies map[string]*tally
	// countsFrom is the earliest beginning of a session that counts.
	countsFrom time.Time
	// saved is the content of the record. Its Services are nil until that has been read.
	saved record
}

// record is the content of RecordFile.
type record struct {
	Process  procfs.ID
	Services map[string]standing
}

// New returns the watch of a daemon with a folder. It reads nothing yet.
func New(log Log, dir string) *Watch {
	return &Watch{record: filepath.Join(dir, RecordFile), follower: follower{log: log}, tallies: map[string]*tally{}}
}

// Part returns the part for one service.
func (w *Watch) Part(service string) checkpart.Part {
	return checkpart.Part{
		Name: checkpart.Clients, Service: service, Does: "real clients get their work done", Interval: Interval,
		Try:      func(ctx context.Context, attempt checkpart.Attempt) error { return w.try(ctx, service, attempt) },
		Retry:    func() { w.change(service, (*tally).retry) },
		Forget:   w.forget,
		LastDone: func() time.Time { return w.LastDone(service) },
	}
}

// PartWith is like Part. It also has no result while the sessions of a side service fail, which has no part of its own.
// An example is LMTP at a Unix socket.
func (w *Watch) PartWith(service, side string) checkpart.Part {
	p := w.Part(service)
	p.Try = func(ctx context.Context, attempt checkpart.Attempt) error {
		err := w.try(ctx, service, attempt)
		if attempt.FailsBeside == nil || errors.Is(err, check.ErrUnhealthy) {
			return err
		}
		if is := w.settle(side, attempt.FailsBeside(service, checkpart.Clients)); is.Verdict == fails {
			return diagnosis.Errorf("its clients of %s get nothing done: %s; fix: read the daemon's log, and remove the cause", side, is.Sign)
		}
		return err
	}
	p.Retry = func() {
		w.change(service, (*tally).retry)
		w.change(side, (*tally).retry)
	}
	return p
}

// LastDone returns a time after which a session of a service has begun that was done, or zero.
func (w *Watch) LastDone(service string) time.Time {
	read := w.change(service, func(*tally) {}).lastDone
	if read.IsZero() {
		return read
	}
	return read.Add(-Interval)
}

// forget is like a reload, for a change that the log may not show. The lines of earlier sessions may still be unread.
func (w *Watch) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.countsFrom = time.Now().Add(Interval)
	for _, t := range w.tallies {
		t.load()
	}
}

// change changes the tally of a service, and returns a copy of the result.
func (w *Watch) change(service string, change func(*tally)) tally {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tallies[service] == nil {
		w.tallies[service] = new(tally)
	}
	change(w.tallies[service])
	return *w.tallies[service]
}

func (w *Watch) try(ctx context.Context, service string, attempt checkpart.Attempt) error {
	isRunningAgent := attempt.FailsBeside != nil
	// Another part that fails explains the failed sessions. It keeps the service sick, and it sees the repair.
	isExplained := isRunningAgent && attempt.FailsBeside(service, checkpart.Clients)

	w.reading.Lock()
	defer w.reading.Unlock()
	if !isRunningAgent {
		return w.inspect(ctx)
	}
	w.look(ctx, attempt)
	if f := &w.follower; f.probed.IsZero() && attempt.Answers(service) {
		f.probed = f.looked
	}
	is := w.settle(service, isExplained)
	w.save()
	return w.result(is)
}

// settle ends a failure whose pause is over, or that another part explains. It returns what is left.
func (w *Watch) settle(service string, isExplained bool) standing {
	return w.change(service, func(t *tally) {
		t.wait(time.Now())
		if isExplained {
			t.pardon()
		}
	}).standing
}

// look passes the new sessions to the tallies.
func (w *Watch) look(ctx context.Context, attempt checkpart.Attempt) {
	f, now := &w.follower, time.Now()
	if now.Sub(f.looked) < Interval/2 {
		return
	}
	if w.saved.Services == nil {
		w.recall(now)
	}
	isLoaded := f.read(ctx, now)
	f.closeLater(&w.reading)
	sessions := f.log.Ended(attempt, now)
	if isLoaded {
		w.mu.Lock()
		for _, t := range w.tallies {
			t.load()
		}
		w.mu.Unlock()
	}
	for _, s := range sessions {
		w.change(s.Service, func(t *tally) {
			if !s.Began.Before(w.countsFrom) {
				t.add(s, now)
			}
		})
	}
}

// result returns the error of an attempt.
func (w *Watch) result(is standing) error {
	f := &w.follower
	switch {
	case f.err != nil:
		return f.notTried()
	case is.Verdict == serves:
		return nil
	case is.Verdict == fails:
		return diagnosis.Errorf("%w: its clients get nothing done: %s; fix: read %s; after a repair, run `roster node retry`",
			check.ErrUnhealthy, is.Sign, f.place)
	case is.Verdict == unclear && is.EverServed:
		return diagnosis.Errorf("its clients may get nothing done: %s; fix: read %s, and remove the cause", is.Sign, f.place)
	case is.Verdict == unclear:
		return checkpart.NotTried("no session on this node has ever been free of errors: %s; fix: read %s", is.Sign, f.place)
	case f.isSilent():
		return checkpart.NotTried("%s has no line about its sessions; fix: let the daemon log them, and run the agent as root", f.place)
	}
	return checkpart.ErrAwaitsClients
}

// inspect says whether the running agent could read the log.
func (w *Watch) inspect(ctx context.Context) error {
	f := &w.follower
	defer f.close()
	if f.read(ctx, time.Now()); f.err != nil {
		return f.notTried()
	}
	return checkpart.NotTried("only the running agent sees clients, in %s", f.place)
}

// recall begins with the verdicts of the last agent process.
func (w *Watch) recall(now time.Time) {
	if jsonfile.Read(w.record, &w.saved) != nil || w.saved.Services == nil {
		w.saved = record{Services: map[string]standing{}}
	}
	w.follower.process = w.saved.Process
	for service, was := range w.saved.Services {
		w.change(service, func(t *tally) {
			if t.standing, t.lastFailed = was, now; !w.countsFrom.IsZero() {
				t.load() // the record is from before the change
			}
		})
	}
}

func (w *Watch) save() {
	next := record{Process: w.follower.process, Services: map[string]standing{}}
	w.mu.Lock()
	for service, t := range w.tallies {
		next.Services[service] = t.standing
	}
	w.mu.Unlock()
	isNew := next.Process != w.saved.Process || !maps.Equal(next.Services, w.saved.Services)
	if isNew && jsonfile.Write(w.record, next) == nil { // a full disk is no failure of this part
		w.saved = next
	}
}
