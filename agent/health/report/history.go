package report

import (
	"time"

	"roster/internal/diagnosis"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

const (
	// unsteadyFrom is the number of its own failures from which a service is unsteady.
	unsteadyFrom = 3
	// lacksRoomFrom is the number of failures under a peer's clients from which a service lacks room.
	// One may be chance.
	lacksRoomFrom = 2
	// failureMemory is the time without a failure after which earlier ones no longer count.
	failureMemory = 15 * time.Minute
	// A service is steady again after calmFactor times the pause before its last failure, and no sooner than
	// after shortestCalm. So a node that fails whenever it has clients gets them less and less often.
	calmFactor   = 3
	shortestCalm = time.Minute
	// loadArrives is how long a peer must have been failing before its clients can explain a failure.
	// Failures that are closer together have one cause. That load also takes so long to end.
	loadArrives = 5 * time.Second
	// loadMemory is how long failures under a peer's clients count after its recovery. Overloaded nodes fail in turn.
	// A service that has carried those clients for so long does not fail because of them.
	loadMemory = time.Minute
)

// History has the recent failures of a service. A check that hangs is a failure too. It is stored as JSON.
//
// A failure is the service's own, unless its peers share it, or it has the clients of a peer that fails.
// For example, mail-1 is closed, and mail-2 fails twice under all clients. Then mail-2 lacks room, and
// mail-1 gets clients again. If mail-2 still fails after that, all three failures were its own.
type History struct {
	// Own and Covered count the failures of its own, and those under a peer's clients.
	Own, Covered int `json:",omitzero"`
	// Fails is true during a failure. Ended is when the last one ended, and Pause is the time before that one.
	Fails bool          `json:",omitzero"`
	Ended time.Time     `json:",omitzero"`
	Pause time.Duration `json:",omitzero"`
	// CoversSince is since when a peer is sick or unsteady, or zero. CoveredAt is when that had last lasted
	// for loadArrives.
	CoversSince, CoveredAt time.Time `json:",omitzero"`
	// Nodes is the number of steady nodes at that time. TooFew is that of the last failure under a peer's clients.
	Nodes, TooFew uint32 `json:",omitzero"`
	// MayBeShared means that the last failure counts as its own, and did not begin beside a failing peer.
	MayBeShared bool `json:",omitzero"`
}

// Began returns the history after the beginning of a failure.
func (h History) Began(at time.Time) History {
	if h.Fails {
		return h
	}
	if h.Pause = at.Sub(h.Ended); h.Pause >= failureMemory {
		h.Own, h.Covered, h.Pause = 0, 0, 0
	}
	covers := at.Sub(h.CoveredAt).Abs() < loadArrives
	failedLately := at.Sub(h.Ended) < loadMemory
	carriedThem := !h.CoversSince.IsZero() && at.Sub(h.CoversSince) >= loadMemory && !failedLately
	switch {
	case h.Covered >= lacksRoomFrom && (!covers || h.Nodes <= h.TooFew): // its peers had their clients back
		h.Own, h.Covered = h.Own+h.Covered+1, 0
	case covers && !carriedThem && h.Own < unsteadyFrom:
		h.Covered, h.TooFew = h.Covered+1, h.Nodes
	default:
		h.Own++
	}
	h.Fails, h.MayBeShared = true, !covers || carriedThem
	return h
}

// Over returns the history after the end of a failure.
func (h History) Over(at time.Time) History {
	if h.Fails {
		h.Fails, h.Ended = false, at
	}
	return h
}

// Shared returns the history after the news that most peers fail too.
func (h History) Shared() History {
	if h.Fails && h.MayBeShared {
		h.Own, h.MayBeShared = h.Own-1, false
	}
	return h
}

// Covering returns the history after the news of whether a peer is sick or unsteady, and how many nodes are steady.
func (h History) Covering(covers bool, nodes uint32, now time.Time) History {
	switch {
	case !covers:
		h.CoversSince = time.Time{}
		if now.Sub(h.CoveredAt) > loadMemory {
			h.Covered = 0
		}
	case h.CoversSince.IsZero():
		h.CoversSince = now
	case now.Sub(h.CoversSince) >= loadArrives && !h.Fails:
		h.CoveredAt, h.Nodes = now, max(1, nodes)
	}
	return h
}

// AddTo adds what follows from the history to a new report.
func (h History) AddTo(r *v1.ServiceReport, now time.Time) {
	r.Unsteady, r.TooFewNodes = h.Unsteady(now), 0
	if h.LacksRoom(now) {
		r.TooFewNodes = h.TooFew
	}
	if r.GetUnsteady() && r.GetCheckFailed() {
		text := diagnosis.Sprintf("its check has failed %d times in a short time; fix: find out why its store or its check keeps failing", h.Own)
		r.Notices = append(r.Notices, text.Warning(health.WarnFlaps))
	}
}

// Unsteady reports whether the service keeps failing.
func (h History) Unsteady(now time.Time) bool {
	calm := min(max(calmFactor*h.Pause, shortestCalm), failureMemory)
	return h.Own >= unsteadyFrom && h.failedWithin(calm, now)
}

// LacksRoom reports whether the service fails whenever it has the clients of a peer.
func (h History) LacksRoom(now time.Time) bool {
	return h.Covered >= lacksRoomFrom && h.failedWithin(failureMemory, now)
}

// failedWithin ignores an end that is far in the future, since the clock was set back.
func (h History) failedWithin(d time.Duration, now time.Time) bool {
	return h.Fails || now.Sub(h.Ended).Abs() < d
}
