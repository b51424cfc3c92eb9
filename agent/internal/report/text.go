package report

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/check"
	"roster/agent/internal/decide"
	"roster/internal/errtext"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The codes of notices about checks.
const (
	// WarnFlaps says that a service waits, because its check failed again and again.
	WarnFlaps = "CHECK_FLAPS"
	// WarnSlow says that checks pass, but take long.
	WarnSlow = "CHECK_SLOW"
)

// Limits, in bytes.
const (
	maxDetail       = 1000
	maxSignalDetail = 256
	// maxNotice is how much of a notice members store.
	maxNotice = 512
	// maxHeartbeat leaves room for figures. Members end a session at 64 KiB.
	maxHeartbeat = 56 << 10
)

// UnknownHealth returns the notice for a check or a probe without a clear result.
func UnknownHealth(err error) *v1.Notice {
	n := &v1.Notice{Unknown: v1.Observed_OBSERVED_HEALTH, Text: err.Error()}
	if !strings.Contains(n.GetText(), "fix: ") {
		n.Text += "; fix: run `roster agent check` on the host, and repair the daemon or its `check`"
	}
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
	for _, n := range r.GetNotices() {
		n.Text = errtext.Line(n.GetText(), maxNotice)
		if n.GetUnknown() != v1.Observed_OBSERVED_HEALTH && n.GetHappenTime() == nil {
			r.Detail = decide.Join(r.GetDetail(), n.GetText()) // a cluster with schema 1 stores no notices
		}
	}
	for _, s := range r.GetSignals() {
		s.Detail = errtext.Line(s.GetDetail(), maxSignalDetail)
	}
	r.Detail = errtext.Line(r.GetDetail(), maxDetail)
}

// Fit returns a heartbeat that its signals do not make too large. It leaves out their details first,
// and then the signals. Members read the flags then, as for an older agent.
func Fit(h *v1.Heartbeat) *v1.Heartbeat {
	hasSignals := slices.ContainsFunc(h.GetReports(), func(r *v1.ServiceReport) bool { return len(r.GetSignals()) > 0 })
	if !hasSignals || proto.Size(h) <= maxHeartbeat {
		return h
	}
	h = proto.CloneOf(h)
	for _, r := range h.GetReports() {
		for _, s := range r.GetSignals() {
			s.Detail = ""
		}
	}
	if proto.Size(h) > maxHeartbeat {
		for _, r := range h.GetReports() {
			r.Signals = nil
		}
	}
	return h
}
