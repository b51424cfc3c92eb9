package check

import (
	"strings"

	"roster/internal/diagnosis"
)

// failures has the present failure of a check. It is stored as JSON.
type failures struct {
	// Config is the fingerprint of the check that failed.
	Config string
	// Cause is the first error of the current failure. It is empty if the check does not fail.
	Cause string
	Fix   string `json:",omitzero"`
}

// after returns the failure after a check has ended.
func (f failures) after(status Status, err error) failures {
	switch {
	case status != Fails:
		f.Cause, f.Fix = "", ""
	case f.Cause == "":
		f.Cause, f.Fix = diagnosis.Of(err).Cause, diagnosis.Of(err).Fix
	}
	return f
}

// err returns the cause as an error.
func (f failures) err() error {
	cause := strings.TrimPrefix(f.Cause, ErrUnhealthy.Error()+": ")
	return diagnosis.Errorf("%w: %s", ErrUnhealthy, diagnosis.Text{Cause: cause, Fix: f.Fix})
}
