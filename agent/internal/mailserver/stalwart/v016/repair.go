package v016

import (
	"context"
	"errors"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
)

// whyNotOverlap returns why a new process cannot take the place of p without other effects, or "".
func (v *Series) whyNotOverlap(p local.Process) string {
	switch {
	case !v.owns(p):
		return "`driver: stalwart` does not own this process"
	case !v.Overlap:
		return "a restart would close its ports"
	case !p.RunsFile(v.Config.GetProgram()):
		return "a new process would run another program file"
	case !p.Ours() && p.UnitRestarts():
		return "its unit needs Restart=no, or it starts a second Stalwart"
	}
	return ""
}

// owns reports whether the driver has started a process, or has adopted it and saved its environment.
func (v *Series) owns(p local.Process) bool {
	if v.IsForeign() {
		return false
	}
	serving := v.Processes.Serving()
	return serving != nil && serving.ID == p.ID && !v.NeedsTakeOver(p)
}

// ObserveRepair asks for a Set if a deaf process must be replaced, and tells of the last replacement.
func (v *Series) ObserveRepair(p local.Process, o *daemon.Observation) {
	o.Unfinished = o.Unfinished || v.RepairIsDue(p)
	if n := v.Hearing.Notice(); n != nil {
		o.Notices = append(o.Notices, daemon.Notice{Notice: n})
	}
}

// RepairIsDue reports whether a deaf process must be replaced now.
func (v *Series) RepairIsDue(p local.Process) bool { return v.Hearing.IsDue(subscriber{v, p}) }

// ReplaceDeaf replaces the process and the senders of push, which had the same outage. A failure
// must not fail the services, since the old process goes on serving.
func (v *Series) ReplaceDeaf(ctx context.Context, p local.Process, want daemon.Set) {
	v.Hearing.Replace(ctx, subscriber{v, p}, func() error {
		// The senders come first, since the old process may take minutes to finish its tasks.
		err := errors.Join(v.push.set(ctx, daemon.Absent), v.StartSenders(ctx, want), v.Processes.Replace(ctx))
		if err != nil {
			v.Started.Store(false)
		}
		return err
	})
}
