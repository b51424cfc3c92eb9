package v016

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
)

// ObserveRepair asks for a Set if a deaf process must be replaced, and tells of the last replacement.
func (h *Hearing) ObserveRepair(p local.Process, o *daemon.Observation) {
	o.Unfinished = o.Unfinished || h.RepairIsDue(p)
	if n := h.Part.Notice(); n != nil {
		o.Notices = append(o.Notices, daemon.Notice{Notice: n})
	}
}

// RepairIsDue reports whether a deaf process must be replaced now.
func (h *Hearing) RepairIsDue(p local.Process) bool { return h.Part.IsDue(subscriber{h, p}) }

// Repair calls replace for a deaf process. A failure must not fail the services, since the old process goes on serving.
func (h *Hearing) Repair(ctx context.Context, p local.Process, replace func() error) {
	h.Part.Replace(ctx, subscriber{h, p}, replace)
}
