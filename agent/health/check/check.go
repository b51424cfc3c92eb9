// Package check finds out whether a daemon really works. A greeting does not
// prove it: a mail server that lost its database still greets clients, but
// refuses every login. So a check logs in and reads something small, or runs a
// command.
//
// The package owns the meaning of each result: a failure of the daemon, a wrong
// setting, or no conclusion. It also limits how often a check runs, so that the
// host is not banned. It must not know members or assignments. Begin reading at
// Check.Run.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/health/probe"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

const (
	// DefaultInterval is the pause between checks.
	DefaultInterval = 30 * time.Second
	// Timeout limits one check. A server that lost its database often needs 15 seconds to
	// return an error.
	Timeout = 25 * time.Second
	// QuickStall is Config.StallAfter for a check that normally takes milliseconds.
	QuickStall = 5 * time.Second
	// FirstBackoff is the pause after a refused login. It doubles each time, up to
	// MaxBackoff. Servers count refused logins for a day, and some count them
	// over all nodes.
	FirstBackoff = 10 * time.Minute
	// MaxBackoff is the longest pause after refused logins.
	MaxBackoff = 24 * time.Hour
	// exemptBackoff replaces both for a login that cannot cause a ban.
	exemptBackoff = 15 * time.Second
	// recheckDelay is the pause before a first failure, or a first check without a result, is
	// repeated.
	recheckDelay = 500 * time.Millisecond
)

// Errors that a check may return, wrapped. Any other error means that the
// result is unknown.
var (
	// ErrUnhealthy means that the daemon does not work.
	ErrUnhealthy = errors.New("the daemon does not work")
	// ErrLogin means that the daemon refused the user or the password.
	ErrLogin = diagnosis.Errorf("login refused; fix: correct user and password_file of the daemon's check")
)

// Config describes the check of one daemon. Set Func, or Command, or both User
// and PasswordFile. If Func logs in, PasswordFile should name its password too.
type Config struct {
	// Func is a check that the driver provides. It returns nil, ErrUnhealthy,
	// ErrLogin, or any other error if the result is unknown.
	Func func(context.Context) error
	// WithoutLogin runs instead of the check during the wait after a refused login. It returns
	// ErrUnhealthy if it finds a failure, and must not risk a ban. It may be nil.
	WithoutLogin func(context.Context) error
	// Exempt reports whether the daemon never bans the address of the last login. It may be nil.
	Exempt func() bool
	// Command exits with 0 if the daemon works, with 1 if it does not, and with
	// any other code if the result is unknown. It is killed after Timeout, and has failed then.
	Command []string
	// User logs in with the first line of PasswordFile. The file is read before
	// each check.
	User, PasswordFile string
	// Interval is the pause between checks. Default: DefaultInterval.
	Interval time.Duration
	// Timeout limits one check. A check that takes longer has failed. Default: Timeout.
	Timeout time.Duration
	// StallAfter is the time after which a check without a result counts as Stalled. Default: never.
	StallAfter time.Duration
	// Record is the path of a file that tells a restarted agent whether the check has ever
	// passed. Files beside it have the failures and a refused login. If Record is empty, nothing
	// is stored.
	Record string
	// Prober opens the sessions. Default: a new one.
	Prober *probe.Prober
}

// Status is the result of the last checks.
type Status uint8

// Statuses.
const (
	// Unknown means that no check has ended yet, or that the result was not
	// clear.
	Unknown Status = iota
	// Works means that the last check passed.
	Works
	// Fails means that the check has passed before, and that the last two
	// checks failed, or that the last one did not end in time. It outlives a
	// restart of the agent. A watched path that hangs causes it too.
	Fails
	// Misconfigured means that the check has never passed since its config
	// changed, or that the daemon refuses the login. The daemon itself may be
	// fine, so its services must not be moved.
	Misconfigured
)

func (s Status) String() string {
	return [...]string{"unknown", "works", "fails", "misconfigured"}[s]
}

// State is a status with its reason.
type State struct {
	Status Status
	// Err is the error of the last check. It is nil if the check passed, or if
	// none has ended.
	Err error
	// Began is when the check began that gave this state. It is zero if no check has given a
	// result since New.
	Began time.Time
	// Ended is when that check ended. It is zero while it still waits.
	Ended time.Time
	// Hangs means that the next check has begun, and already takes much longer than it can.
	Hangs bool
	// SlowerThan is not zero if the status is Works, but several recent checks took longer than this.
	SlowerThan time.Duration
}

// Check checks one daemon regularly.
type Check struct {
	cfg       Config
	endpoints []*v1.Endpoint

	// waitsSince is when the first check since the last result began, or nil.
	waitsSince atomic.Pointer[time.Time]
	// endsRefusal is true from a call of Retry until Run has followed it.
	endsRefusal atomic.Bool

	mu    sync.Mutex
	state State
	// watched has the paths that the command named when it last passed.
	watched []string
	// changed and hurry each have one element after a new state, and after a call of Hurry.
	changed, hurry chan struct{}

	// The fields below are used only by Run.
	passed  bool
	saved   bool // the file says that the check has passed
	history failures
	stored  failures // the history in the file
	failed  int      // failed checks in a row
	unclear int      // checks in a row without a result
	refusal refusal
	slow    slowChecks
	// fastest is the shortest time in which the check has passed, or 0.
	fastest time.Duration
	// failedAt is when it last failed.
	failedAt time.Time
}

// New returns a check for a daemon with these services.
func New(cfg Config, services []*v1.ServiceClaim) (*Check, error) {
	cfg.Interval = cmp.Or(cfg.Interval, DefaultInterval)
	cfg.Prober = cmp.Or(cfg.Prober, new(probe.Prober))
	cfg.Timeout = cmp.Or(cfg.Timeout, Timeout)
	c := &Check{cfg: cfg, endpoints: loginEndpoints(services), changed: make(chan struct{}, 1), hurry: make(chan struct{}, 1)}
	switch {
	case cfg.Func != nil, len(cfg.Command) > 0 && cfg.User == "" && cfg.PasswordFile == "":
	case len(cfg.Command) > 0 || cfg.User == "" || cfg.PasswordFile == "":
		return nil, errors.New("check: needs either command, or user and password_file")
	case len(c.endpoints) == 0:
		return nil, diagnosis.Errorf("check: no service of this daemon has an endpoint where users log in; fix: write a command instead of user and password_file")
	}
	if cfg.Record != "" {
		lastPassed, err := ReadRecord(cfg.Record)
		if err != nil {
			return nil, err
		}
		c.passed = lastPassed == c.fingerprint()
		c.saved = c.passed
		c.loadRefusal()
		c.loadFailures()
	}
	return c, nil
}

// State returns the current state.
func (c *Check) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// Run repeats the check until ctx ends. Call it while the daemon should serve.
func (c *Check) Run(ctx context.Context) error {
	defer c.waitsSince.Store(nil)
	if len(c.cfg.Command) > 0 {
		go c.watch(ctx) // Run does not wait for it, because nothing can end a call to a lost NFS server
	}
	for ctx.Err() == nil {
		select {
		case <-time.After(c.next(ctx)):
		case <-c.hurry:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// Changed returns a channel that gets an element when the state may have changed. It is for
// one reader.
func (c *Check) Changed() <-chan struct{} { return c.changed }

// Hurry ends the pause before the next check.
func (c *Check) Hurry() { signal(c.hurry) }

// Retry ends every wait of the check: its pause, and the wait after a refused login.
func (c *Check) Retry() {
	c.endsRefusal.Store(true)
	c.Hurry()
}

func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// Once checks once, and returns nil or the error of the check. It changes no state, and a
// command gets ROSTER_READ_ONLY=1.
func (c *Check) Once(ctx context.Context) error {
	password, err := c.password()
	if err != nil {
		return err
	}
	return c.limited(ctx, c.whole(password, "ROSTER_READ_ONLY=1"))
}

// next checks once, and returns the pause that follows.
func (c *Check) next(ctx context.Context) time.Duration {
	began := time.Now()
	c.waitsSince.CompareAndSwap(nil, &began)
	stopWatching := c.watchForHang()
	err := c.attempt(ctx)
	stopWatching()
	if ctx.Err() != nil {
		return 0
	}
	c.noteDuration(began, time.Now())
	return c.recordResult(began, err)
}

// attempt runs the whole check. After a refused login, it runs only the parts that need none.
func (c *Check) attempt(ctx context.Context) error {
	password, err := c.password()
	if err != nil {
		return c.withoutLogin(ctx, err)
	}
	if login := c.credentials(password); c.endsRefusal.Swap(false) || !c.waits(login) {
		err := c.limited(ctx, c.whole(password))
		if err == nil {
			c.forgetRefusal()
		}
		if !errors.Is(err, ErrLogin) {
			return err
		}
		c.refuse(login, err)
	}
	return c.withoutLogin(ctx, c.refusal.err())
}

// withoutLogin returns the failure that Config.WithoutLogin finds. Otherwise it returns why no
// login is possible, because a part of the check does not prove that the daemon works.
func (c *Check) withoutLogin(ctx context.Context, why error) error {
	if c.cfg.WithoutLogin == nil {
		return why
	}
	if err := c.limited(ctx, c.cfg.WithoutLogin); errors.Is(err, ErrUnhealthy) {
		return diagnosis.Errorf("%w; %s", err, diagnosis.Of(why)) // the result is the failure, not ErrLogin
	}
	return why
}

// whole returns the check that the config describes.
func (c *Check) whole(password string, env ...string) func(context.Context) error {
	switch {
	case c.cfg.Func != nil:
		return c.cfg.Func
	case len(c.cfg.Command) > 0:
		return func(ctx context.Context) error { return c.command(ctx, env...) }
	}
	return func(ctx context.Context) error { return c.login(ctx, password) }
}

// errLate means that a check did not end in time. Users would not have waited either.
var errLate = errors.New("no answer in time")

// limited runs a check within the time limit.
func (c *Check) limited(ctx context.Context, run func(context.Context) error) error {
	deadline := time.Now().Add(c.cfg.Timeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err := run(ctx)
	if err != nil && !checkpart.Skipped(err) && !time.Now().Before(deadline) {
		return fmt.Errorf("%w: %w: the check took more than %s", ErrUnhealthy, errLate, c.cfg.Timeout)
	}
	return err
}

// recordResult updates the state after a check, and returns the pause before the
// next one.
func (c *Check) recordResult(began time.Time, err error) time.Duration {
	status := c.statusOf(err)
	if c.mustRepeat(status, err) {
		return min(c.cfg.Interval, recheckDelay)
	}
	c.waitsSince.Store(nil)
	now := time.Now()
	state := State{Status: status, Err: err, Began: began, Ended: now}
	if was := c.State(); status == Unknown && !checkpart.Skipped(err) && was.Began.IsZero() && c.history.Cause != "" {
		// A check without a result does not end the failure from before the restart.
		state = State{Status: Fails, Err: fmt.Errorf("%w; now: %w", c.history.err(), err)}
	}
	if status == Works {
		took := max(now.Sub(began), time.Nanosecond)
		c.passed, c.fastest = true, min(took, cmp.Or(c.fastest, took))
	}
	c.history = c.history.after(state.Status, state.Err)
	if err := c.save(); err != nil {
		state.Err = errors.Join(state.Err, err)
	}
	state.SlowerThan = c.slowerThan(state.Status, now)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state = state
	signal(c.changed)
	return c.pauseAfter(status, now)
}

const (
	// A fault that has ended may return, and be shorter than the interval. So for watchfulFor the check runs three
	// times as often, but with no shorter pauses than shortestPause.
	watchfulFor   = 2 * time.Minute
	shortestPause = 2 * time.Second
)

func (c *Check) pauseAfter(status Status, now time.Time) time.Duration {
	if status == Fails {
		c.failedAt = now
	}
	if status == Works && now.Sub(c.failedAt) < watchfulFor {
		return max(c.cfg.Interval/3, min(c.cfg.Interval, shortestPause))
	}
	return c.cfg.Interval
}

// statusOf returns what the result of one check means.
func (c *Check) statusOf(err error) Status {
	switch {
	case checkpart.Passed(err):
		return Works
	case checkpart.Skipped(err):
		return Unknown
	case !c.passed, errors.Is(err, ErrLogin):
		return Misconfigured
	case errors.Is(err, ErrUnhealthy):
		return Fails
	}
	return Unknown
}

// mustRepeat counts a result, and reports whether a second check must confirm it. That is so for
// a first failure, and for a first check without a result: the daemon may have just started.
func (c *Check) mustRepeat(status Status, err error) bool {
	switch {
	case status == Works, errors.Is(err, ErrLogin), checkpart.Skipped(err):
		c.failed, c.unclear = 0, 0
	case status == Fails:
		c.failed, c.unclear = c.failed+1, 0
	default:
		c.failed, c.unclear = 0, c.unclear+1
	}
	return c.failed+c.unclear == 1 && !errors.Is(err, errLate)
}
