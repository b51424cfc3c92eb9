package hearing

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// A deaf process is replaced in place: the new one listens before the old one ends, so no port closes.
// Try decides that. The driver's Observe then asks for a Set, which calls Replace.

// NoticeReplaced is the code of the notice about a replacement.
const NoticeReplaced = "DEAF_PROCESS_REPLACED"

// noticeLasts is how long that notice is reported. Its event stays.
const noticeLasts = 10 * time.Minute

// repair is what Try and the driver tell each other. Each pointer may be nil.
type repair struct {
	due    atomic.Pointer[dueRepair]
	runs   atomic.Bool
	failed atomic.Pointer[failedRepair]
	notice atomic.Pointer[v1.Notice]
}

type dueRepair struct {
	process string
	attempt checkpart.Attempt
}

type failedRepair struct {
	process string
	err     error
}

// hold returns why a deaf process must stay now, or "".
func (h *Part) hold(p Process, attempt checkpart.Attempt) string {
	if why := p.Kept(); why != "" {
		return why
	}
	if failed := h.repair.failed.Load(); failed != nil && failed.process == p.ID() {
		return fmt.Sprintf("its replacement failed (%v)", failed.err)
	}
	if why := attempt.Keeps(); why != "" {
		return why
	}
	return attempt.RepairRefusal()
}

// remedy says what happens to a deaf process, or what the operator must do.
func (h *Part) remedy(p Process, attempt checkpart.Attempt) diagnosis.Text {
	if why := h.hold(p, attempt); why != "" {
		return diagnosis.Text{Cause: "it is not replaced: " + why, Fix: p.Fix()}
	}
	if !h.state.Heard {
		return diagnosis.Text{Cause: "this process has never heard them", Fix: p.Fix()}
	}
	if h.state.lacksProof(h.Times, time.Now()) {
		return diagnosis.Text{Cause: "it is not replaced until other nodes hear, since a process that starts without its coordinator never does", Fix: p.Fix()}
	}
	return diagnosis.Plain("unless it recovers, the agents replace such processes one at a time")
}

// planRepair takes or ends this node's turn, and decides IsDue.
func (h *Part) planRepair(ctx context.Context, p Process, attempt checkpart.Attempt) {
	var due *dueRepair
	awaitsProof := !h.state.Heard && !h.state.isAlone(time.Now())
	h.state.needsProof = h.state.isDeaf() && !p.ConnectsLater(ctx)
	if h.state.needsNewProcess(h.Times) && !h.state.lacksProof(h.Times, time.Now()) && h.hold(p, attempt) == "" {
		if h.turn.take(ctx, p, h.Node) {
			due = &dueRepair{p.ID(), attempt}
		}
	} else if !awaitsProof && !h.repair.runs.Load() {
		h.turn.end(ctx, p)
	}
	h.repair.due.Store(due)
}

// IsDue reports whether the driver must replace a process now. A hold may have begun since Try.
func (h *Part) IsDue(p Process) bool {
	due := h.repair.due.Load()
	return due != nil && due.process == p.ID() && h.hold(p, due.attempt) == ""
}

// Replace runs the driver's replacement of a process. After a failure, that process stays.
func (h *Part) Replace(ctx context.Context, p Process, replace func() error) {
	h.repair.runs.Store(true)
	defer h.repair.runs.Store(false)
	h.repair.notice.Store(&v1.Notice{
		Code: NoticeReplaced, HappenTime: timestamppb.Now(),
		Text: "its process did not hear the other nodes, so the agent began a replacement, which ends its sessions",
	})
	if err := replace(); err != nil && ctx.Err() == nil {
		h.repair.failed.Store(&failedRepair{p.ID(), err})
	}
}

// Notice returns the notice about a recent replacement, or nil.
func (h *Part) Notice() *v1.Notice {
	if n := h.repair.notice.Load(); n != nil && time.Since(n.GetHappenTime().AsTime()) < noticeLasts {
		return n
	}
	return nil
}
