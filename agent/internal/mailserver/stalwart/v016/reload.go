package v016

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/mail/taskreload"
)

// A task moves by a reload, which one wrong setting makes fail. A reload of a serving process would
// publish all saved settings on all nodes. One in recovery mode checks them too, and publishes nothing.
const (
	// warnReloadUntested is the code of the warning that the test gave no result.
	warnReloadUntested = "STALWART_RELOAD_UNTESTED"
	// reloadTestAwaited is how long an observation waits for the test of a changed setting.
	reloadTestAwaited = 2 * time.Second
	// reloadTestEvery is the pause after a test that has passed, and reloadRetestAfter after any other.
	reloadTestEvery   = 10 * time.Minute
	reloadRetestAfter = time.Minute
)

// watchedSettings name other hosts, so a reload often fails for them. A change only starts a test early.
var watchedSettings = []struct {
	kind string
	ids  []string
}{{"x:MtaMilter", nil}, {"x:Directory", nil}, {"x:SpamPyzor", []string{"singleton"}}}

// reloadTest runs in the background, since it can take longer than an observation may.
type reloadTest struct {
	running sync.WaitGroup

	mu sync.Mutex
	// cancel is nil unless a test runs.
	cancel context.CancelFunc
	due    time.Time
	// watched is the last text of watchedSettings.
	watched string
	fault   error
}

// ObserveReload adds the result of the last test, and starts the next one if that is due. Its helper
// writes a lease, so an agent that only observes must not call it.
func (v *Series) ObserveReload(ctx context.Context, p local.Process, o *daemon.Observation) {
	if !v.switchesTasks(p) {
		return
	}
	if watched, err := v.api(p).watchedSettings(ctx); err == nil { // the check reports a lost store
		try := func(ctx context.Context) error { return v.tryReload(ctx, p) }
		if done := v.reload.startIfDue(ctx, watched, try); done != nil {
			select {
			case <-done:
			case <-ctx.Done():
			case <-time.After(reloadTestAwaited):
			}
		}
	}
	v.reload.mu.Lock()
	defer v.reload.mu.Unlock()
	if fault := v.reload.fault; errors.As(fault, new(refusedReloadError)) {
		o.AddAdvice(taskreload.Fails, fault)
	} else if fault != nil {
		o.AddAdvice(warnReloadUntested,
			fmt.Errorf("it is unknown whether Stalwart could reload its settings, which a move of a task needs: %w", fault))
	}
}

// refusedReloadError has Stalwart's answer, which names the first wrong setting.
type refusedReloadError struct{ answer error }

func (e refusedReloadError) Error() string { return e.Unwrap().Error() }

func (e refusedReloadError) Unwrap() error {
	return diagnosis.Errorf("a wrong setting keeps tasks from moving: %s; fix: correct or delete that setting in Stalwart", diagnosis.Of(e.answer))
}

// reloadForTasks is applySettings, with a refusedReloadError for a wrong setting.
func (a api) reloadForTasks(ctx context.Context) error {
	err := a.applySettings(ctx)
	if errors.Is(err, errDeclined) {
		return refusedReloadError{err}
	}
	return err
}

// learn keeps the error of a real move if that names a setting, which the next test may find only minutes later.
func (r *reloadTest) learn(err error) {
	if errors.As(err, new(refusedReloadError)) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.fault, r.due = err, time.Now().Add(reloadRetestAfter)
	}
}

func (a api) watchedSettings(ctx context.Context) (string, error) {
	var calls [][]any
	for _, s := range watchedSettings {
		calls = append(calls, []any{s.kind + "/get", object{"ids": s.ids}, s.kind})
	}
	var got struct{ MethodResponses [][3]any }
	if err := a.Call(ctx, http.MethodPost, "/jmap/", jmapRequest(calls...), &got); err != nil {
		return "", err
	}
	for _, response := range got.MethodResponses {
		if response[0] == "error" {
			return "", fmt.Errorf("Stalwart answers %v with %v", response[2], response[1])
		}
	}
	return fmt.Sprint(got.MethodResponses), nil
}

// startIfDue starts a test if one is due. If a changed setting is the reason, it returns a channel that
// is closed at the end of the test.
func (r *reloadTest) startIfDue(ctx context.Context, watched string, try func(context.Context) error) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.due.IsZero() { // the first test waits until a starting node is calm
		r.watched, r.due = watched, time.Now().Add(reloadRetestAfter)
	}
	changed := watched != r.watched
	isDue := changed || time.Now().After(r.due)
	if r.cancel != nil || !isDue {
		return nil
	}
	r.watched, r.due = watched, time.Now()
	ctx, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	r.running.Go(func() {
		fault := try(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		if ctx.Err() == nil {
			pause := reloadTestEvery
			if fault != nil {
				pause = reloadRetestAfter
			}
			r.fault, r.due = fault, time.Now().Add(pause)
		}
		r.cancel()
		r.cancel = nil
	})
	if !changed {
		return nil
	}
	return ctx.Done()
}

// InterruptReloadTest ends a running test, which stays due. No helper may outlive a stop, or run beside
// that of a start.
func (v *Series) InterruptReloadTest() {
	r := &v.reload
	r.mu.Lock()
	if r.cancel != nil {
		r.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}

// tryReload returns why a reload of a process would fail, or why that is unknown. The helper runs the
// program of that process: a newer one on disk might convert the database.
func (v *Series) tryReload(ctx context.Context, p local.Process) error {
	host, err := v.hostname()
	if err = cmp.Or(err, v.configFault()); err == nil {
		err = v.inRecovery(ctx, p.Executable(), "reload-test."+host, func(a api) error { return a.reloadForTasks(ctx) })
	}
	return err
}
