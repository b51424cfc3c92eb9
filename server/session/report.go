package session

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/internal/health"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/auth"
)

const (
	// textsEvery is the minimum number of heartbeats between two writes for diffTexts.
	// Without this limit, a probe whose text always changes would fill the log.
	textsEvery = 10
	// firstRetry is the pause after a report could not be written. It doubles with each
	// failure, up to one heartbeat.
	firstRetry = 50 * time.Millisecond
)

// storesSignals is the schema from which reports have signals.
const storesSignals = schema.Fourth

// completeHealth adds to a heartbeat what only the reports of other nodes show.
func (c *agentSession) completeHealth(beat *v1.Heartbeat) {
	all := c.hub.commonNow()
	if all.state.Cluster().GetSchema() < storesSignals {
		return
	}
	node := all.state.Node(c.node)
	for _, r := range beat.GetReports() {
		health.Complete(r, node, all.passes)
	}
}

// heard starts the reporter for a complete heartbeat, unless the record has all that it says.
func (c *agentSession) heard(beat *v1.Heartbeat) {
	c.toReport.Store(beat)
	state := c.hub.cfg.Machine.State()
	if c.reporting.idle() && c.first == nil {
		if node := state.Node(c.node); differenceOf(node, beat) == diffNone && !c.hub.mayAdmit(node) && slices.Equal(hostMembers(state, beat), node.GetHostMembers()) {
			c.hub.markRecorded(c.entry, beat, node.GetIndex())
			c.hub.cfg.Ports.Heard(c.stream.Context(), c.node)
			return
		}
	}
	c.reporting.soon()
}

// report writes the newest heartbeat if it differs from the record.
func (c *agentSession) report(ctx context.Context) {
	beat := c.toReport.Load()
	if beat == nil {
		return
	}
	if c.again != nil {
		c.again.Stop()
	}
	now := time.Now()
	c.waitsSince = cmp.Or(c.waitsSince, now)
	if wait := c.hub.sets.wait(now); wait > 0 && now.Sub(c.waitsSince) < reportsWaitAtMost {
		c.again = time.AfterFunc(wait+pause.Jitter(2*setGap), c.reporting.soon)
		return
	}
	c.waitsSince = time.Time{}
	index := c.hub.cfg.Machine.State().Node(c.node).GetIndex()
	if pause := c.writeReport(ctx, beat); pause > 0 {
		c.again = time.AfterFunc(pause, c.reporting.soon)
	} else {
		c.hub.markRecorded(c.entry, beat, index)
	}
	if c.failures == 0 {
		c.hub.cfg.Ports.Heard(ctx, c.node)
	}
	c.registerAgain(ctx)
}

// reporter has the fields of a session that only report uses.
type reporter struct {
	// again starts the next try. It may be nil.
	again *time.Timer
	// waitsSince is when the newest report began to wait for a wave, or zero.
	waitsSince time.Time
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

// writeReport writes a report if it differs enough from the record. It returns how long to
// wait before the next check, or 0 to wait for the next heartbeat.
func (c *agentSession) writeReport(ctx context.Context, beat *v1.Heartbeat) time.Duration {
	record := c.hub.cfg.Machine.State().Node(c.node)
	if record == nil {
		return 0
	}
	differs := differenceOf(record, beat)
	beside := hostMembers(c.hub.cfg.Machine.State(), beat)
	admits := c.hub.mayAdmit(record)
	if admits || !slices.Equal(beside, record.GetHostMembers()) {
		differs = diffState
	}
	if differs == diffNone {
		return 0
	}
	if !admits && c.lastReport != nil && record.GetIndex() == c.lastIndex && sameReports(c.lastReport, beat) && slices.Equal(beside, c.lastBeside) {
		return 0
	}
	if left := time.Duration(differs.every())*c.hub.cfg.Heartbeat - time.Since(c.writtenAt); left > 0 && !c.writtenAt.IsZero() {
		return left
	}
	if pause := c.hub.writes.take(c.node, time.Now()); pause > 0 {
		return pause
	}
	limited, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	result, err := c.hub.cfg.Proposer.Propose(limited, auth.Caller(ctx).URI(), "", fsm.Command(&storev1.ReportNode{
		Id: c.node, Instance: c.instance, Reports: beat.GetReports(), ReportedGeneration: beat.GetGeneration(),
		HostFreeze: beat.GetHostFreeze(), Ahead: ahead(beat), HostMembers: beside, Daemons: beat.GetDaemons(),
	}))
	if err == nil {
		// Wait until this member's own state has the report. Otherwise it would write the
		// same report again.
		err = c.hub.waitApplied(limited, result.GetIndex())
	}
	if err != nil {
		c.log().Debug("report not written yet", "error", err)
		c.failures++
		return pause.Doubled(firstRetry, c.hub.cfg.Heartbeat, c.failures)
	}
	c.failures, c.writtenAt, c.lastBeside = 0, time.Now(), beside
	// Remember the report only if the node record has not changed since the write. For
	// example, the node may have been marked down and up again. A report that the record has
	// is not written again anyway, and would only use memory.
	record, c.lastReport = c.hub.cfg.Machine.State().Node(c.node), nil
	if record.GetIndex() <= result.GetIndex() && (differenceOf(record, beat) != diffNone || !slices.Equal(beside, record.GetHostMembers())) {
		c.lastReport, c.lastIndex = beat, record.GetIndex()
	}
	if refusal := result.GetRefusal(); refusal != nil {
		c.log().Warn("report refused", "reason", reasons.Text(refusal.GetReason()))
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
	if !slices.EqualFunc(a.GetDaemons(), b.GetDaemons(), func(x, y *v1.DaemonReport) bool { return proto.Equal(x, y) }) {
		return false
	}
	return slices.EqualFunc(a.GetReports(), b.GetReports(), func(r, o *v1.ServiceReport) bool {
		return r.GetService() == o.GetService() && compare(o, r) == diffNone &&
			r.GetDetail() == o.GetDetail() && proto.Equal(r.GetRetryTime(), o.GetRetryTime())
	})
}
