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
	"os"
	"sync"
	"time"

	"roster/agent/probe"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// DefaultInterval is the pause between checks.
	DefaultInterval = 30 * time.Second
	// Timeout limits one check. A server that lost its database often needs 15 seconds to
	// return an error.
	Timeout = 25 * time.Second
	// FirstBackoff is the pause after a refused login. It doubles each time, up to
	// MaxBackoff. Servers count refused logins for a day, and some count them
	// over all nodes.
	FirstBackoff = 10 * time.Minute
	// MaxBackoff is the longest pause after refused logins.
	MaxBackoff = 24 * time.Hour
	// recheckDelay is the pause before a first failure is checked again.
	recheckDelay = 5 * time.Second
)

// Errors that a check may return, wrapped. Any other error means that the
// result is unknown.
var (
	// ErrUnhealthy means that the daemon does not work.
	ErrUnhealthy = errors.New("the daemon does not work")
	// ErrLogin means that the daemon refused the user or the password.
	ErrLogin = errors.New("login refused; fix: correct user and password_file of the daemon's check")
)

// Config describes the check of one daemon. Set Func, or Command, or both User
// and PasswordFile. If Func logs in, PasswordFile should name its password too.
type Config struct {
	// Func is a check that the driver provides. It returns nil, ErrUnhealthy,
	// ErrLogin, or any other error if the result is unknown.
	Func func(context.Context) error
	// Command exits with 0 if the daemon works, with 1 if it does not, and with
	// any other code if the result is unknown. It is killed after Timeout.
	Command []string
	// User logs in with the first line of PasswordFile. The file is read before
	// each check.
	User, PasswordFile string
	// Interval is the pause between checks. Default: DefaultInterval.
	Interval time.Duration
	// Record is the path of a file that tells a restarted agent whether the check has ever
	// passed. If Record is empty, nothing is stored.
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
	// checks failed.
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
}

// Check checks one daemon regularly.
type Check struct {
	cfg       Config
	endpoints []*v1.Endpoint

	mu    sync.Mutex
	state State

	// The fields below are used only by Run.
	passed   bool
	saved    bool // the file says that the check has passed
	failures int
	refused  string // the password that was refused
	retryAt  time.Time
	backoff  time.Duration
}

// New returns a check for a daemon with these services.
func New(cfg Config, services []*v1.ServiceClaim) (*Check, error) {
	cfg.Interval = cmp.Or(cfg.Interval, DefaultInterval)
	cfg.Prober = cmp.Or(cfg.Prober, new(probe.Prober))
	c := &Check{cfg: cfg, endpoints: loginEndpoints(services)}
	switch {
	case cfg.Func != nil, len(cfg.Command) > 0 && cfg.User == "" && cfg.PasswordFile == "":
	case len(cfg.Command) > 0 || cfg.User == "" || cfg.PasswordFile == "":
		return nil, errors.New("check: needs either command, or user and password_file")
	case len(c.endpoints) == 0:
		return nil, errors.New("check: no service of this daemon has an endpoint where users log in; fix: write a command instead of user and password_file")
	}
	if cfg.Record != "" {
		text, err := os.ReadFile(cfg.Record)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("check: read what it remembers: %w", err)
		}
		c.passed = string(text) == c.fingerprint()
		c.saved = c.passed
		c.loadRefusal()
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
	for pause.For(ctx, c.next(ctx)) {
	}
	return ctx.Err()
}

// next checks once, unless the login was refused a short time ago, and returns the
// pause that follows.
func (c *Check) next(ctx context.Context) time.Duration {
	password, err := c.password()
	if err != nil {
		return c.recordResult(err)
	}
	if time.Now().Before(c.retryAt) && password == c.refused {
		return c.cfg.Interval
	}
	within, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	err = c.runOnce(within, password)
	if ctx.Err() != nil {
		return 0
	}
	if errors.Is(err, ErrLogin) {
		if password != c.refused {
			c.backoff = 0
		}
		c.backoff = min(max(2*c.backoff, FirstBackoff), MaxBackoff)
		c.refused, c.retryAt = password, time.Now().Add(c.backoff)
		err = errors.Join(err, c.saveRefusal())
	}
	return c.recordResult(err)
}

func (c *Check) runOnce(ctx context.Context, password string) error {
	switch {
	case c.cfg.Func != nil:
		return c.cfg.Func(ctx)
	case len(c.cfg.Command) > 0:
		return command(ctx, c.cfg.Command)
	}
	return c.login(ctx, password)
}

// recordResult updates the state after a check, and returns the pause before the
// next one.
func (c *Check) recordResult(err error) time.Duration {
	pause, status := c.cfg.Interval, Unknown
	if !errors.Is(err, ErrUnhealthy) {
		c.failures = 0
	}
	switch {
	case err == nil:
		status, c.backoff, c.passed = Works, 0, true
		if !c.saved {
			err = c.savePassed()
			c.saved = err == nil
		}
	case !c.passed, errors.Is(err, ErrLogin):
		status = Misconfigured
	case errors.Is(err, ErrUnhealthy):
		c.failures++
		if c.failures == 1 {
			return min(pause, recheckDelay)
		}
		status = Fails
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state = State{status, err}
	return pause
}
