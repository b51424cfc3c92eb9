package decide

import (
	"roster/agent/daemon"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Detail returns what a driver has to say about its daemon.
func Detail(seen daemon.Observation) diagnosis.Text {
	return diagnosis.Text{Cause: seen.Detail, Fix: seen.Fix}
}

// Failure returns the error of the attempt. It is empty after a success.
func (a Attempt) Failure() diagnosis.Text {
	if a.Why == "" {
		return diagnosis.Text{}
	}
	return diagnosis.Text{Cause: a.Why, Fix: a.Fix}
}

// AddDetail appends a text to the detail of a report.
func AddDetail(r *v1.ServiceReport, more diagnosis.Text) {
	r.Detail, r.Diagnosis = diagnosis.Join(diagnosis.Detail(r), more).Fields()
}

func newReport(state v1.ServiceState, detail diagnosis.Text) *v1.ServiceReport {
	r := &v1.ServiceReport{State: state}
	r.Detail, r.Diagnosis = detail.Fields()
	return r
}
