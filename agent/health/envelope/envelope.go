// Package envelope is the default check of SMTP, submission and LMTP. It names the null sender and a
// local recipient at each endpoint, so that the server does the lookups of a real message. It never sends
// DATA or AUTH.
//
// The package must not know a mail server: that says through [Adviser] which recipient is local. Begin
// reading at Check.Part.
package envelope

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

const (
	// Interval is the pause between attempts. An attempt leaves three lines in Postfix's log, and replaces
	// probes that leave two every 5 s.
	Interval = 7500 * time.Millisecond
	// replacesProbeFor is how long the greetings of an attempt make a probe unnecessary.
	replacesProbeFor = Interval + time.Second
	// answerWithin limits all commands of a session. Postfix waits 10 s for a directory, and for each blocklist.
	answerWithin = 25 * time.Second
	// stallsAfter leaves time for postscreen, which lets a new client wait for 6 s.
	stallsAfter = 7 * time.Second
)

// Applies reports whether a service has endpoints that speak SMTP or LMTP.
func Applies(s *v1.ServiceClaim) bool {
	return len(s.GetEndpoints()) > 0 && slices.Contains([]string{inbound, "smtp-outbound", submission, lmtp}, s.GetName())
}

const inbound, submission, lmtp = "smtp-inbound", "submission", "lmtp"

// Adviser is a mail server that knows which recipients are local.
type Adviser interface {
	Envelope(context.Context, *v1.Endpoint) Advice
}

// Advice says what to send to one endpoint. Each field may be zero.
type Advice struct {
	// Hello is a name of this host that DNS knows.
	Hello string
	// Recipient is an address for which the server asks its user database. It need not exist.
	Recipient string
	// CachesBySpelling means that the server ignores the case of a recipient, but may repeat a failure from a
	// cache if the spelling is the same.
	CachesBySpelling bool
	// ReportsRefusals means that the server sends its postmaster a message about each refusal.
	ReportsRefusals bool
	// Untried names the lookups that this recipient leaves out.
	Untried string
	// Forbidden says why no recipient may be named.
	Forbidden error
	// AsksSQL means that a recipient may make the server, or a daemon that it needs, ask an SQL server. The check
	// then sends an envelope sparingly; see due.go.
	AsksSQL bool
	// Stamp changes with the server's config, and with each start of the server.
	Stamp string

	// onlyGreets ends the session before the sender.
	onlyGreets bool
}

// Witness is a mail server that shows which messages it accepts.
type Witness interface {
	// LastStranger returns when it last took a message from a client that must pass all its policies, or zero.
	// seen is false while the agent cannot see new messages.
	LastStranger() (at time.Time, seen bool)
	// LastServed returns when it last took a message from any other host, or zero.
	LastServed(context.Context) time.Time
}

// Config describes the check of one service.
type Config struct {
	Service *v1.ServiceClaim
	// Prober is the one that probes the service.
	Prober *probe.Prober
	// Recipient is the operator's choice, or empty. Adviser and Witness may be nil.
	Recipient string
	Adviser   Adviser
	Witness   Witness
	// Dir is the folder for what must outlive the agent. If it is empty, nothing is stored.
	Dir string
	// RefusalsMayBan reports whether a program on this host bans addresses whose recipients are refused.
	RefusalsMayBan func() bool
	// NoGreeting makes the probe due, which judges a missing greeting. It may be nil.
	NoGreeting func(context.Context)
}

// Check checks one service.
type Check struct {
	cfg   Config
	ports []*port
	// greeted is when the last attempt ended, if all endpoints greeted it.
	greeted atomic.Pointer[time.Time]
}

// New returns the check of a service.
func New(cfg Config) *Check {
	c := &Check{cfg: cfg}
	for _, e := range cfg.Service.GetEndpoints() {
		c.ports = append(c.ports, newPort(cfg, e))
	}
	return c
}

// Part returns the check as a part of a daemon's check.
func (c *Check) Part() checkpart.Part {
	return checkpart.Part{
		Name: checkpart.Envelope, Service: c.cfg.Service.GetName(), Does: "each port takes a sender and a local recipient",
		Try: c.try, Interval: Interval, Timeout: probe.PatientTimeout + answerWithin, StallAfter: stallsAfter,
	}
}

// ReplacesProbe reports whether all endpoints have greeted an attempt lately. c may be nil.
func (c *Check) ReplacesProbe() bool {
	if c == nil {
		return false
	}
	at := c.greeted.Load()
	return at != nil && time.Since(*at) < replacesProbeFor
}

// Judges reports whether the error of a probe is a matter for this check. A server that greets with its own failure
// listens and answers. That may be the failure of a filter that all nodes share. c may be nil.
func (c *Check) Judges(err error) bool { return c != nil && greetsWithFailure(err) }

func (c *Check) try(ctx context.Context, attempt checkpart.Attempt) error {
	results := make([]result, len(c.ports))
	var running sync.WaitGroup
	for i, p := range c.ports {
		running.Go(func() { results[i] = p.try(ctx, attempt) })
	}
	running.Wait()

	if !slices.ContainsFunc(results, func(r result) bool { return !r.greeted }) {
		c.greeted.Store(new(time.Now()))
	} else if c.greeted.Swap(nil) != nil && c.cfg.NoGreeting != nil {
		c.cfg.NoGreeting(ctx)
	}
	return worst(results)
}

// worst returns the result of a whole service. An endpoint that works never excuses one that fails.
func worst(results []result) error {
	var incomplete error
	passed := false
	for _, r := range results {
		if errors.Is(r.err, check.ErrUnhealthy) {
			return r.err
		}
		if r.err != nil && !errors.Is(incomplete, errInDoubt) {
			incomplete = r.err
		}
		if !errors.Is(r.err, checkpart.ErrNotTried) {
			passed = true
		}
	}
	if passed && errors.Is(incomplete, checkpart.ErrNotTried) {
		return checkpart.Partly("one port was %v", incomplete)
	}
	return incomplete
}
