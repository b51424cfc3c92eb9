package queue

import (
	"context"
	"strings"
	"time"

	"roster/agent/watch/queue/mailflow"
	v1 "roster/proto/roster/v1"
)

// sampleEvery is the pause between two samples of deliveries.
const sampleEvery = 5 * time.Second

// Sampler sees mail that leaves too quickly for a listing.
type Sampler interface {
	// Sample returns some deliveries since its last call. The first call begins to watch.
	Sample(context.Context) (mailflow.Deliveries, error)
	// StopSampling frees all that Sample holds.
	StopSampling()
}

// flow has the facts on whether mail leaves. Its zero value means that the queue is not judged.
type flow struct {
	history             *mailflow.History
	sampledAt, judgedAt time.Time
	warned              bool
	report              *v1.MailFlow
}

// judgeFlow reports whether mail leaves. moves means that the queue moves to another node.
func (k *Keeper) judgeFlow(ctx context.Context, s State, moves bool) {
	now, heard, f := time.Now(), k.heardNow(), &k.flow
	// On the target of a move, old mail for dead domains looks new.
	if !s.Running || moves || len(heard.sources) > 0 {
		k.forgetFlow()
		return
	}
	if f.history == nil {
		f.history = mailflow.New(now)
	}
	f.history.Heard(now, heard.failing)
	if now.Sub(f.sampledAt) >= sampleEvery {
		f.sampledAt = now
		k.sample(ctx, now)
	} else if !k.listedAt.After(f.judgedAt) {
		return
	}
	if isZero(s.Queued) { // an empty queue is not listed
		f.history.Listed(now, nil)
	}
	f.report, f.judgedAt = f.history.Judge(now), now
	if stall := f.report.GetStall(); stall != nil {
		stall.FlushCommand = commandLine(k.c.Flush)
	}
	k.c.ReportFlow(f.report)
}

// commandLine returns a command for an operator to type, or "" if it would need quotes.
func commandLine(argv []string) string {
	if strings.ContainsAny(strings.Join(argv, ""), " \t\n'\"`$;&|<>*") {
		return ""
	}
	return strings.Join(argv, " ")
}

func (k *Keeper) sample(ctx context.Context, now time.Time) {
	if k.c.Sampler == nil {
		return
	}
	deliveries, err := k.c.Sampler.Sample(ctx)
	if err == nil {
		k.flow.history.Sampled(now, deliveries)
		return
	}
	k.flow.history.NotSampled()
	if !k.flow.warned && ctx.Err() == nil {
		k.flow.warned = true
		k.c.Logger.Warn("cannot see deliveries; only mail that waits untried is reported", "error", err)
	}
}

func (k *Keeper) forgetFlow() {
	if k.c.Sampler != nil {
		k.c.Sampler.StopSampling()
	}
	if k.flow.report != nil {
		k.c.ReportFlow(nil)
	}
	k.flow = flow{}
}

// stages has the stage for each queue_name of a listing.
var stages = map[string]mailflow.Stage{
	"maildrop": mailflow.Submitted, "incoming": mailflow.Incoming, "active": mailflow.Active, "deferred": mailflow.Deferred,
}

// listed adds a listing. Messages without an id cannot be followed from one listing to the next.
func (f *flow) listed(now time.Time, l listing) {
	if f.history == nil {
		return
	}
	all := make([]mailflow.Message, 0, len(l.entries))
	for _, e := range l.entries {
		if e.stage != 0 && e.id != "" {
			all = append(all, mailflow.Message{ID: e.id, Stage: e.stage, Arrival: time.Unix(e.arrival, 0), Errors: e.reasons})
		}
	}
	f.history.Listed(now, all)
}
