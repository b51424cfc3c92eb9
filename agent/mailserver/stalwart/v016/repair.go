package v016

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
)

// whyNotOverlap returns why a new process cannot take the place of p without other effects, or "".
func (h *Hearing) whyNotOverlap(p local.Process) string {
	switch {
	case !h.owns(p):
		return "`driver: stalwart` does not own this process"
	case !h.Overlap:
		return "a restart would close its ports"
	case !p.RunsFile(h.Config.GetProgram()):
		return "a new process would run another program file"
	case !p.Ours() && p.UnitRestarts():
		return "its unit needs Restart=no, or it starts a second Stalwart"
	}
	return ""
}

// owns reports whether the driver has started a process, or has adopted it and saved its environment.
func (h *Hearing) owns(p local.Process) bool {
	if h.IsForeign() {
		return false
	}
	serving := h.Processes.Serving()
	return serving != nil && serving.ID == p.ID && !h.NeedsTakeOver(p)
}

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
