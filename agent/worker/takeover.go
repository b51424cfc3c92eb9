package worker

import (
	"context"
	"errors"
	"os"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/formerunit"
	"roster/agent/mailserver"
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
	w.claimHeader(false)
}

// followOwner lets either the daemon's former unit or the agent restart it, never both and never none. The
// agent blocks the unit only once it knows that its own start works. followOwner adds its warnings to facts.
func (w *Worker) followOwner(ctx context.Context, facts *decide.Daemon) {
	var err error
	switch {
	case w.formerUnit == nil:
	case facts.NeedsUnitBlocked():
		if w.formerUnit.IsBlocked() || w.canStart(ctx, facts) {
			err = w.formerUnit.Block(ctx)
		}
	case facts.Goal.LetsGo():
		err = w.formerUnit.Unblock(ctx)
	}
	if err != nil && ctx.Err() == nil {
		facts.Seen.AddWarning(warnFormerUnit, diagnosis.Errorf("the agent cannot tell the former unit of %s who restarts it: %w; "+
			"fix: restore that unit, and let root write to /etc/systemd/system", w.name, err))
	}
}

// canStart reports whether the agent could start the daemon in the place of its unit.
func (w *Worker) canStart(ctx context.Context, facts *decide.Daemon) bool {
	if trier, is := mailserver.As[mailserver.StartTrier](w.server); is && facts.MayBlockUnit() {
		defer w.warnIfSlow("try a start")()
		err := trier.TryStart(ctx)
		if ctx.Err() != nil || errors.Is(err, os.ErrProcessDone) {
			return false
		}
		facts.Seen.AddStartFault(err)
	}
	return facts.MayBlockUnit()
}

// claimHeader tells the members what the driver has seen. It also keeps balancers from sending a PROXY header to
// a process that started before it was to expect one.
func (w *Worker) claimHeader(everywhere bool) {
	w.host.Claims.ClaimHeader(w.name, w.withoutHeader.PID != 0 && w.withoutHeader.Alive(), everywhere)
}
