package report

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/agent/decide"
	"roster/agent/health/check"
	"roster/internal/diagnosis"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// WarnSlow is the code of the notice that checks pass, but take long.
const WarnSlow = "CHECK_SLOW"

// Limits, in bytes.
const (
	maxDetail       = 1000
	maxSignalDetail = 256
	// maxHeartbeat leaves room for figures. Members end a session at 64 KiB.
	maxHeartbeat = 56 << 10
)

// UnknownHealth returns the notice for a check or a probe without a clear result.
func UnknownHealth(err error) *v1.Notice {
	text := diagnosis.Of(err).OrFix("run `roster agent check` on the host, and repair the daemon or its `check`")
	n := text.Unknown(v1.Observed_OBSERVED_HEALTH)
	if isFailure(err) {
		n.Code = reasons.CheckNeverPassed
	}
	return n
}

// isFailure reports whether the error of a check says that the daemon does not work.
func isFailure(err error) bool {
	return errors.Is(err, check.ErrUnhealthy) && !errors.Is(err, check.ErrLogin)
}

// finishTexts removes the notices that do not matter in the report's state, and shortens all texts.
func finishTexts(r *v1.ServiceReport) {
	if r.GetState() != serving && r.GetState() != draining {
		r.Notices = slices.DeleteFunc(r.Notices, func(n *v1.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS })
	}
	// Status quotes the detail as the cause of a failure, and of a start that is late. An advice is no such cause.
	mayBeQuoted := r.GetCheckFailed() || r.GetState() == failing || r.GetState() == starting || r.GetState() == stopped
	for _, n := range r.GetNotices() {
		n.Text, n.Diagnosis = diagnosis.OfNotice(n).Stored()
		if mayBeQuoted && n.GetAdvice() {
			continue
		}
		if n.GetUnknown() != v1.Observed_OBSERVED_HEALTH && n.GetHappenTime() == nil {
			decide.AddDetail(r, diagnosis.OfNotice(n)) // a cluster with schema 1 stores no notices
		}
	}
	for _, s := range r.GetSignals() {
		s.Detail, s.Diagnosis = diagnosis.Detail(s).Line(maxSignalDetail).Fields()
	}
	r.Detail, r.Diagnosis = diagnosis.Detail(r).Line(maxDetail).Fields()
}

// Fit returns a heartbeat that members do not refuse for its size. It leaves out the parts of texts
// and the details of signals first, and then the signals. Members then read only the flags.
func Fit(h *v1.Heartbeat) *v1.Heartbeat {
	if proto.Size(h) <= maxHeartbeat {
		return h
	}
	h = proto.CloneOf(h)
	for _, r := range h.GetReports() {
		r.Diagnosis = nil
		for _, n := range r.GetNotices() {
			n.Diagnosis = nil
		}
		for _, s := range r.GetSignals() {
			s.Detail, s.Diagnosis = "", nil
		}
	}
	if proto.Size(h) > maxHeartbeat {
		for _, r := range h.GetReports() {
			r.Signals = nil
		}
	}
	return h
}
