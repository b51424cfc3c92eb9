package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/formerunit"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// A Stalwart that was taken over stays with its unit until a trial has shown that the driver can start it.
// The agent then blocks the unit. Before that, the driver starts no process but the trial's helper.

// ErrLeftToUnit means that the driver has started no process, because the unit is not blocked.
var ErrLeftToUnit = errors.New("the agent has not taken Stalwart over from its unit yet")

// leavingToUnit returns a Spec.MayStart that also refuses while a unit is not blocked. If no process runs,
// it starts the unit instead. The next Set adopts that process.
func leavingToUnit(name string, mayStart func(context.Context, bool) error) func(context.Context, bool) error {
	if name == "" {
		return mayStart
	}
	return func(ctx context.Context, replaces bool) error {
		if mayStart != nil {
			if err := mayStart(ctx, replaces); err != nil {
				return err
			}
		}
		switch {
		case formerunit.Named(name).IsBlocked():
			return nil
		case replaces:
			return ErrLeftToUnit
		}
		if err := formerunit.Systemctl(ctx, "start", "--", name); err != nil {
			return fmt.Errorf("%w: %w", ErrLeftToUnit, err)
		}
		return fmt.Errorf("%w, so %s has started it", ErrLeftToUnit, name)
	}
}

// unitState is what a driver knows about its unit. TryStart is for one goroutine.
type unitState struct {
	checks *hosttool.Answers[struct{}]
	// fault is the error of the last trial, which was beside the process tried. It holds until again.
	fault    error
	tried    local.Process
	again    time.Time
	failures int
}

// unitFault returns an error if no copy of the unit can be made.
func (d *Driver) unitFault(ctx context.Context) error {
	unit := d.local.Unit()
	if unit == nil {
		return nil
	}
	_, err := d.unit.checks.Get(ctx, hosttool.Stamp("/etc/systemd/system"), "", func() (none struct{}, err error) { return none, unit.Check() })
	if err != nil && ctx.Err() == nil {
		return diagnosis.Errorf("Stalwart gets its user and its limits from %w; fix: restore that unit", err)
	}
	return nil
}

// TryStart implements mailserver.StartTrier.
func (s server) TryStart(ctx context.Context) error {
	if d, is := s.driver.(*Driver); is {
		return d.tryStart(ctx)
	}
	return nil
}

// tryStart runs a trial, unless one has just failed beside the same process.
func (d *Driver) tryStart(ctx context.Context) error {
	last, p := &d.unit, d.local.Current(ctx)
	if p.Ours() {
		return nil
	}
	if p.PID == 0 && !d.startsLikeItsUnit() {
		return fmt.Errorf("Stalwart: %w", os.ErrProcessDone)
	}
	if last.fault != nil && p == last.tried && time.Now().Before(last.again) {
		return last.fault
	}
	err := cmp.Or(d.startFault(ctx, p), d.portFault(p))
	if err == nil {
		err = d.takeOver(ctx) // the helper needs the variables of p
	}
	if err == nil {
		err = d.control.TryStart(ctx, p)
	}
	if p.PID != 0 && !p.Alive() {
		return fmt.Errorf("Stalwart: %w", os.ErrProcessDone)
	}
	if err != nil && ctx.Err() == nil {
		last.fault, last.tried = err, p
		last.again = time.Now().Add(pause.Doubled(10*time.Second, 10*time.Minute, last.failures))
		last.failures++
	}
	return err
}

// startsLikeItsUnit reports whether the unit runs just the command that the driver would run. Otherwise only a
// process of the unit shows which variables a start needs.
func (d *Driver) startsLikeItsUnit() bool {
	c := d.local.Config
	program, config := commandOf(c.GetUnit())
	return program == c.GetProgram() && config == c.GetConfig()
}

// portFault returns an error if another program than p listens at a port for management.
func (d *Driver) portFault(p local.Process) error {
	for _, instance := range []string{"a", "b"} {
		port := d.local.Port(instance)
		open, err := sockets.At(sockets.Listening, []*v1.Endpoint{{Host: "127.0.0.1", Port: uint32(port)}})
		if err != nil {
			return err
		}
		if len(open) > 0 && !sockets.Held(p.PID, open) {
			return diagnosis.Errorf("port %d is for Stalwart's management, but %w; fix: free the port, or set `stalwart.management_port` in this agent's config", port, daemon.ErrPortTaken)
		}
	}
	return nil
}

// TryStart finds out whether a driver could start the Stalwart that now runs under c's unit. It ignores
// spec.Dir, and leaves nothing on the host.
func TryStart(ctx context.Context, spec daemon.Spec, c *filev1.StalwartConfig) error {
	return withoutFolder(spec, c, func(d *Driver) error { return d.tryStart(ctx) })
}

// withoutFolder calls do with a driver whose folder is a temporary one.
func withoutFolder(spec daemon.Spec, c *filev1.StalwartConfig, do func(*Driver) error) error {
	dir, err := os.MkdirTemp("", "roster-trial")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	spec.Dir = filepath.Join(dir, spec.Name)
	d, err := New(spec, c, false)
	if err != nil {
		return err
	}
	return errors.Join(do(d), d.Close())
}
