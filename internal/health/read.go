package health

import (
	"cmp"

	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file derives signals from several fields of a report, such as its flags. Stored and shortened
// reports have only those.

func readHeard(s subject) reading {
	r := reading{value: True, since: s.node.GetStateChangeTime(), temporary: true}
	switch {
	case s.node == nil:
		return reading{}
	case !node.Live(s.node):
		r.value, r.detail = False, "the node is down"
	case StartUnheard(s.node, s.service):
		r.value, r.detail = False, "its agent has not reported that it serves"
	case s.node.GetState() == v1.NodeState_NODE_STATE_SUSPECT:
		r.value, r.detail = NoResult, "its heartbeats are late"
	case s.node.GetUnconfirmed():
		r.value, r.detail = NoResult, "its agent has not reported since the restore"
	}
	return r
}

// StartUnheard reports whether a service counts as starting on a node whose agent does not report. The start
// may have ended long ago. All services of a node count as starting when it was down.
func StartUnheard(n *v1.Node, service string) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_SUSPECT && node.Report(n, service).GetState() == v1.ServiceState_SERVICE_STATE_STARTING
}

func readListens(s subject) reading {
	switch {
	case !s.shouldServe:
		return reading{}
	case s.listens():
		return reading{value: True, since: s.report.GetChangeTime()}
	}
	detail := cmp.Or(s.report.GetDetail(), "it has not started")
	return reading{value: False, since: s.report.GetChangeTime(), detail: detail, parts: s.report.GetDiagnosis(), temporary: true}
}

func (s subject) listens() bool {
	switch state := s.report.GetState(); {
	case state != v1.ServiceState_SERVICE_STATE_FAILING:
		return state == v1.ServiceState_SERVICE_STATE_SERVING
	case s.node == nil:
		return !s.report.GetGone()
	}
	return !node.Closed(s.node, s.service)
}

func readAnswers(s subject) reading {
	switch s.report.GetState() {
	case v1.ServiceState_SERVICE_STATE_SERVING:
		return reading{value: True, since: s.report.GetChangeTime()}
	case v1.ServiceState_SERVICE_STATE_FAILING:
		return reading{value: False, since: s.report.GetChangeTime(), detail: s.report.GetDetail(), parts: s.report.GetDiagnosis()}
	}
	return reading{}
}

func readWorks(s subject) reading {
	r, notice := worstOfWorks(s.report), healthNotice(s.report)
	switch {
	case s.report.GetCheckFailed():
		if r.detail == "" {
			r.detail, r.parts = s.report.GetDetail(), s.report.GetDiagnosis()
		}
		return reading{value: False, since: r.since, detail: r.detail, parts: r.parts}
	case r.value == False, r.value == NoResult:
		return r
	case notice.GetCode() == reasons.CheckNeverPassed:
		return reading{value: False, detail: notice.GetText(), parts: notice.GetDiagnosis(), neverPassed: true}
	case notice != nil:
		return reading{value: NoResult, detail: notice.GetText(), parts: notice.GetDiagnosis()}
	case s.report.GetUnchecked():
		return reading{value: NoResult, detail: "no check has ended since its agent started", temporary: true}
	}
	return r
}

func readSteady(s subject) reading {
	if !s.report.GetUnsteady() {
		return reading{}
	}
	return failure(diagnosis.Text{
		Cause: "three or more failures or hangs came in a short time",
		Fix:   "find the cause in `roster event list` and in the daemon's log; after a repair, run `roster node retry`",
	})
}

// readIdleCheck lets a failure count only on a node where the check has passed, with or without its daemon.
// A check may need what a start leaves behind, so its pass on another stopped daemon proves nothing here.
func readIdleCheck(s subject) reading {
	r := readingOf(Reported(s.report, IdleCheck))
	if r.counts() && !passedHere(s.report, IdleCheck) && !passedHere(s.report, Works) {
		r.neverPassed, r.doubtful = true, true
	}
	return r
}

// healthNotice returns the notice that a check or a probe gave no clear result, or nil.
func healthNotice(r *v1.ServiceReport) *v1.Notice {
	for _, n := range r.GetNotices() {
		if n.GetUnknown() == v1.Observed_OBSERVED_HEALTH {
			return n
		}
	}
	return nil
}

func readCertificate(s subject) reading {
	switch is := s.report.GetCertificate(); {
	case is.Accepted():
		return reading{value: True}
	case is == v1.Validity_VALIDITY_NOT_YET_VALID:
		return reading{value: False, detail: "it is not valid yet"}
	case is.Refused():
		return reading{value: False, detail: "it has expired"}
	}
	return reading{}
}

func readGuard(s subject) reading {
	by := node.Users(s.node).GetGrouping()
	if !usergroup.On(by) || !node.HasUsers(s.node, s.service) {
		return reading{}
	}
	if fault := GuardFault(s.node, by); fault.Cause != "" {
		return failure(fault)
	}
	return reading{value: True}
}

func failure(why diagnosis.Text) reading {
	r := reading{value: False}
	r.detail, r.parts = why.Fields()
	return r
}
