package stalwart

import (
	"strings"

	"roster/agent/daemon"
)

// addDetail adds an unknown observation or a warning to the detail of an observation.
func addDetail(o *daemon.Observation, what string, err error) {
	if err != nil {
		o.Detail = strings.TrimPrefix(o.Detail+"; "+what+": "+err.Error(), "; ")
	}
}
