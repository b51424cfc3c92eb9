package daemon

import (
	"fmt"

	"roster/internal/diagnosis"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// Notice is an observation that is unknown, or a warning.
type Notice struct {
	*v1.Notice
	// Service is the service that the notice is about. Empty means the whole daemon.
	Service string
}

// AddUnknown records that something could not be observed. err has the cause and the fix.
// service is empty for the whole daemon. AddUnknown does nothing if err is nil.
func (o *Observation) AddUnknown(what v1.Observed, service string, err error) {
	if err != nil {
		o.Notices = append(o.Notices, Notice{diagnosis.Of(err).Unknown(what), service})
	}
}

// AddWarning records a risk for the daemon's users. code names its kind, in capital letters.
// err has the cause and the fix. AddWarning does nothing if err is nil.
func (o *Observation) AddWarning(code string, err error) {
	if err != nil {
		o.Notices = append(o.Notices, Notice{Notice: diagnosis.Of(err).Warning(code)})
	}
}

// AddAdvice is like AddWarning, for a risk that makes no user fail. Status stays OK.
func (o *Observation) AddAdvice(code string, err error) {
	if err != nil {
		o.Notices = append(o.Notices, Notice{Notice: diagnosis.Of(err).Advice(code)})
	}
}

// WarnCannotStart is the code of the warning that a condition of the daemon's start is not met.
const WarnCannotStart = health.WarnCannotStart

// AddStartFault records why a new process would not start. A driver calls it whether or not the
// daemon runs, so that the fault is known before a crash or a failover needs that process. It
// does nothing if err is nil.
func (o *Observation) AddStartFault(err error) {
	if err != nil {
		o.AddWarning(WarnCannotStart, fmt.Errorf("the next start of its daemon would fail: %w", err))
	}
}
