package session

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/auth"
)

const (
	// textsEvery is the minimum number of heartbeats between two writes for diffTexts.
	// Without this limit, a probe whose text always changes would fill the log.
	textsEvery = 10
	// firstRetry is the pause after a report could not be written. It doubles with each
	// failure, up to one heartbeat.
	firstRetry = 50 * time.Millisecond
)

// report writes what the agent reports whenever it differs from the record.
func (c *agentSession) report(ctx context.Context) {
	r := &reporter{c: c, caller: auth.Caller(ctx).URI()}
	var again <-chan time.Time
	var beat *v1.Heartbeat
	for {
		select {
		case <-ctx.Done():
			return
		case beat = <-c.beats:
		case <-again:
		}
		again = nil
		index := c.hub.cfg.Machine.State().Node(c.node).GetIndex()
		if pause := r.write(ctx, beat); pause > 0 {
			again = time.After(pause)
		} else {
			c.hub.markRecorded(c.entry, beat, index)
		}
		if r.failures == 0 {
			c.hub.cfg.Ports.Heard(ctx, c.node)
		}
		c.registerAgain(ctx)
	}
}

// reporter holds what one session remembers about its reports.
type reporter struct {
	c      *agentSession
	caller string

	// writtenAt is when the last report was written.
	writtenAt time.Time
	// lastReport is the last report that was applied or refused, and lastIndex is the index
	// of the node record afterwards. While neither changes, writing the report again would
	// have the same result.
	lastIndex  uint64
	lastReport *v1.Heartbeat
	lastBeside []string
	failures   int
}

// write writes a report if it differs enough from the record. It returns how long to
// wait before the next check, or 0 to wait for the next heartbeat.
func (r *reporter) write(ctx context.Context, beat *v1.Heartbeat) time.Duration {
	record := r.c.hub.cfg.Machine.State().Node(r.c.node)
	if record == nil {
		return 0
	}
	differs := differenceOf(record, beat)
	beside := hostMembers(r.c.hub.cfg.Machine.State(), beat)
	if !slices.Equal(beside, record.GetHostMembers()) {
		differs = diffState
	}
	if differs == diffNone {
		return 0
	}
	if r.lastReport != nil && record.GetIndex() == r.lastIndex && sameReports(r.lastReport, beat) && slices.Equal(beside, r.lastBeside) {
		return 0
	}
	if left := time.Duration(differs.every())*r.c.hub.cfg.Heartbeat - time.Since(r.writtenAt); left > 0 && !r.writtenAt.IsZero() {
		return left
	}
	if pause := r.c.hub.writes.take(r.c.node, time.Now()); pause > 0 {
		return pause
	}
	limited, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	result, err := r.c.hub.cfg.Proposer.Propose(limited, r.caller, "", fsm.Command(&storev1.ReportNode{
		Id: r.c.node, Instance: r.c.instance, Reports: beat.GetReports(), ReportedGeneration: beat.GetGeneration(),
		HostFreeze: beat.GetHostFreeze(), Ahead: ahead(beat), HostMembers: beside,
	}))
	if err == nil {
		// Wait until this member's own state has the report. Otherwise it would write the
		// same report again.
		err = r.c.hub.waitApplied(limited, result.GetIndex())
	}
	if err != nil {
		r.c.log.Debug("report not written yet", "error", err)
		r.failures++
		return pause.Doubled(firstRetry, r.c.hub.cfg.Heartbeat, r.failures)
	}
	r.failures, r.writtenAt, r.lastBeside = 0, time.Now(), beside
	// Remember the report only if the node record has not changed since the write. For
	// example, the node may have been marked down and up again.
	if r.lastReport = nil; r.c.hub.cfg.Machine.State().Node(r.c.node).GetIndex() <= result.GetIndex() {
		r.lastReport, r.lastIndex = beat, r.c.hub.cfg.Machine.State().Node(r.c.node).GetIndex()
	}
	if refusal := result.GetRefusal(); refusal != nil {
		r.c.log.Warn("report refused", "reason", reasons.Text(refusal.GetReason()))
	}
	return 0
}

// hostMembers returns the ids of the members whose addresses a heartbeat names, sorted. It
// returns none while the cluster's schema cannot store them.
func hostMembers(state *fsm.State, beat *v1.Heartbeat) []string {
	if len(beat.GetHostMembers()) == 0 {
		return nil
	}
	report := &storev1.ReportNode{}
	for _, m := range state.Members() {
		if slices.Contains(beat.GetHostMembers(), m.GetAddress()) {
			report.HostMembers = append(report.HostMembers, m.GetId())
		}
	}
	slices.Sort(report.HostMembers)
	state.DropNewerFields(report)
	return report.GetHostMembers()
}

// sameReports reports whether two heartbeats have equivalent reports in the same order.
func sameReports(a, b *v1.Heartbeat) bool {
	if a.GetGeneration() != b.GetGeneration() || a.GetHostFreeze() != b.GetHostFreeze() || !proto.Equal(ahead(a), ahead(b)) {
		return false
	}
	return slices.EqualFunc(a.GetReports(), b.GetReports(), func(r, o *v1.ServiceReport) bool {
		return r.GetService() == o.GetService() && compare(o, r) == diffNone &&
			r.GetDetail() == o.GetDetail() && proto.Equal(r.GetRetryTime(), o.GetRetryTime())
	})
}
