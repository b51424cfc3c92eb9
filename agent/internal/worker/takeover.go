package worker

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/internal/config"
	"roster/agent/internal/host/formerunit"
	"roster/agent/internal/mailserver"
	"roster/internal/diagnosis"
	filev1 "roster/proto/roster/file/v1"
)

// warnFormerUnit is the code of the warning that the agent cannot block or unblock a daemon's former unit.
const warnFormerUnit = "FORMER_UNIT"

// beginTakeover reads what `roster agent join` has recorded about a daemon that was running.
func (w *Worker) beginTakeover(d *filev1.DaemonConfig, spec daemon.Spec) {
	if unit := config.FormerUnit(d); unit != "" {
		w.formerUnit = formerunit.Named(unit)
	}
	w.withoutHeader = mailserver.WithoutHeader(spec.Dir)
	w.claimHeader()
}

// followOwner lets either the daemon's former unit or the agent restart it, never both and never none.
func (w *Worker) followOwner(ctx context.Context, takesOver, letsGo bool) (err error) {
	switch {
	case w.formerUnit == nil:
	case takesOver:
		err = w.formerUnit.Block(ctx)
	case letsGo:
		err = w.formerUnit.Unblock(ctx)
	}
	if err != nil && ctx.Err() == nil {
		return diagnosis.Errorf("the agent cannot tell the former unit of %s who restarts it: %w; fix: let root write to /etc/systemd/system", w.name, err)
	}
	return nil
}

// claimHeader keeps balancers from sending a PROXY header to a process that started before it was to expect one.
func (w *Worker) claimHeader() {
	w.host.Claims.ClaimNoHeader(w.name, w.withoutHeader.PID != 0 && w.withoutHeader.Alive())
}
