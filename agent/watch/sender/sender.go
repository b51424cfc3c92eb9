// Package sender finds out how a daemon appears to other mail servers, and whether DNS agrees. It
// owns the last results in the daemon's folder. It must not know which node sends. Begin reading at
// Watch.Run. All methods are safe for concurrent use.
package sender

import (
	"cmp"
	"context"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon/command"
	"roster/agent/host/jsonfile"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// A start waits for the first report, so the daemon and DNS get little time.
	askWithin, checkWithin = 3 * time.Second, 5 * time.Second
	// The first retry is early, because the zone's SPF record appears together with the domains.
	firstRetry, retryEvery, checkEvery = 10 * time.Second, time.Minute, 5 * time.Minute
	// These bound a report.
	mostDomains, mostAddresses, mostFaults, mostName, mostText = 100, 16, 16, 253, 512
)

// Config describes one daemon that can send.
type Config struct {
	Runner command.Runner
	// Given replaces what the daemon says. It may be nil.
	Given *filev1.SenderConfig
	// Daemon is nil if the daemon cannot be asked.
	Daemon Teller
	// DNS replaces the host's name servers, unless it is nil.
	DNS Resolver
	// Report gets the result of each round.
	Report func(*v1.Sender)
}

// question is what members want to have checked.
type question struct {
	Domains []string `json:"domains"`
	Include string   `json:"include"`
}

// record is the result of a round.
type record struct {
	Question question `json:"question"`
	// Settings is the daemon's last answer, or nil.
	Settings *settings `json:"settings"`
	// Fixes has the last result of each check. It is empty for one that passed.
	Fixes  map[string]string `json:"fixes"`
	Sender *v1.Sender        `json:"sender"`
}

func (c Config) path() string { return filepath.Join(c.Runner.Spec.Dir, "sender.json") }

func (c Config) stored() (r record) {
	if jsonfile.Read(c.path(), &r) != nil {
		return record{} // the next round replaces a damaged file
	}
	return r
}

// Watch repeats the checks of one daemon.
type Watch struct {
	c        Config
	mu       sync.Mutex
	question question
	// interrupt ends the work on the question.
	interrupt context.CancelFunc
}

// New returns a watch. It starts nothing, but reports the stored result: a first heartbeat without it
// would take the addresses out of SPF.
func New(c Config) *Watch {
	last := c.stored()
	c.Report(cmp.Or(last.Sender, &v1.Sender{}))
	return &Watch{c: c, question: last.Question, interrupt: func() {}}
}

// Once checks the domains that a Watch has stored. It writes nothing.
func Once(ctx context.Context, c Config) *v1.Sender {
	last := c.stored()
	return c.round(ctx, last.Question, last).Sender
}

// Hear takes the domains from a member. It ignores one without a leader, which may have an old state.
func (w *Watch) Hear(ack *v1.HeartbeatAck) {
	q := question{first(mostDomains, ack.GetSenderDomains()), ack.GetSpfInclude()}
	w.mu.Lock()
	defer w.mu.Unlock()
	if ack.GetHasLeader() && (q.Include != w.question.Include || !slices.Equal(q.Domains, w.question.Domains)) {
		w.question = q
		w.interrupt()
	}
}

// Run checks until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	last := w.c.stored()
	for ctx.Err() == nil {
		asked, cancel := context.WithCancel(ctx)
		w.mu.Lock()
		q := w.question
		w.interrupt = cancel
		w.mu.Unlock()
		last = w.c.repeat(asked, q, last)
	}
}

// repeat answers one question until ctx ends, and returns the last result.
func (c Config) repeat(ctx context.Context, q question, last record) record {
	var written record
	for rounds := 0; ; rounds++ {
		next := c.round(ctx, q, last)
		// A route may be missing for a moment, as at boot. That must not take its address out of SPF.
		fewer := len(next.Sender.GetAddresses()) < len(last.Sender.GetAddresses())
		if fewer && slices.Equal(q.Domains, last.Question.Domains) && pause.For(ctx, retryEvery) {
			next = c.round(ctx, q, last)
		}
		if ctx.Err() != nil {
			return last
		}
		last = next
		c.Report(proto.CloneOf(last.Sender))
		// The next round repeats a write that fails.
		if !reflect.DeepEqual(last, written) && jsonfile.Write(c.path(), last) == nil {
			written = last
		}
		wait := checkEvery
		if len(last.Sender.GetFaults()) > 0 || last.Sender.GetUnknown() != "" {
			wait = pause.Doubled(firstRetry, retryEvery, rounds)
		}
		if !pause.For(ctx, wait) {
			return last
		}
	}
}

func first[T any](most int, all []T) []T { return all[:min(most, len(all))] }
