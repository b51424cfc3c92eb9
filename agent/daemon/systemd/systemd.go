// Package systemd is a driver that runs a daemon as a unit of this host's
// systemd. It takes over a running unit without a restart. The unit may keep
// its own Restart= setting: the driver restarts nothing while the unit is
// starting, reloading or stopping. The unit may also stay enabled at boot. If
// no service is wanted then, the driver stops it again.
//
// If a change of the services needs a new instance, the driver uses two
// instances of a template unit, or restarts the unit. The unit can read the
// wanted services from a file; see Environment.
//
// Package supervisor decides when units start and stop. The driver must not
// know members, assignments or probes. Begin reading at New. All methods are
// safe for concurrent use. Linux only.
package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/supervisor"
	"roster/agent/host/procwatch"
	"roster/internal/diagnosis/redact"
	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// Units has the units of a daemon, and the commands for a running daemon. These
// commands get the name of the first unit as ROSTER_UNIT.
//
// If `other_unit` is set, the two units alternate. A change starts the unit that is not
// running, and then stops the other unit.
type Units struct {
	*filev1.SystemdConfig
	// Fixed is true if the daemon always serves all its services, and the gate
	// refuses connections to unwanted ones.
	Fixed bool
}

// Environment returns the path of a file that is written before the unit of an
// instance starts. Instance a is `unit`, and b is `other_unit`. The file has
// ROSTER_SERVICES, the services to serve, and ROSTER_INSTANCE. A unit reads it
// with EnvironmentFile=.
func Environment(dir, instance string) string { return filepath.Join(dir, instance+".env") }

// Check returns all mistakes in the units, with the keys of the agent's config.
func (u Units) Check() (f strictyaml.Findings) {
	name := func(key, unit string) {
		if !strings.HasSuffix(unit, ".service") || strings.ContainsAny(unit, "/ ") {
			f.Add("", strictyaml.Path{key}, fmt.Sprintf("%q is not a service unit", unit), "write its whole name, as `dovecot.service`")
		}
	}
	name("unit", u.GetUnit())
	if u.GetOtherUnit() != "" {
		name("other_unit", u.GetOtherUnit())
	}
	if u.GetOtherUnit() == u.GetUnit() && u.GetUnit() != "" {
		f.Add("", strictyaml.Path{"other_unit"}, "it is the same unit", "name another instance of the template, as `mail@b.service`, or remove it")
	}
	return f
}

// Driver runs one daemon.
type Driver struct {
	*supervisor.Driver
	runner *runner
}

var (
	_ daemon.Driver       = (*Driver)(nil)
	_ daemon.Watcher      = (*Driver)(nil)
	_ daemon.SessionEnder = (*Driver)(nil)
	_ daemon.SelfStarter  = (*Driver)(nil)
)

// StartsItself implements daemon.SelfStarter, because systemd may start the
// unit at boot.
func (d *Driver) StartsItself() {}

// New returns a driver that continues to manage the daemon of an earlier driver
// with the same folder. Only one driver at a time may use a folder.
func New(spec daemon.Spec, u Units) (*Driver, error) {
	if err := u.Check().Err(); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	commands := command.Runner{Spec: spec, Env: map[string]string{"ROSTER_UNIT": u.GetUnit()}}
	r := &runner{units: u, commands: commands}
	d, err := supervisor.New(supervisor.Config{
		Control: command.Control{Runner: commands, Commands: u},
		Overlap: u.GetOtherUnit() != "", Fixed: u.Fixed, MayStartItself: true,
	}, r)
	return &Driver{d, r}, err
}

// Observe returns the state of the daemon that runs, or that could be taken over.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.Driver.Observe(ctx)
	d.runner.watch.Follow(d.runner.commands.Spec, o)
	return o, err
}

// Ended returns a channel that is closed when the process that was last observed ends.
func (d *Driver) Ended() <-chan struct{} { return d.runner.watch.Ended() }

// Close releases the driver's resources. The daemon keeps running.
func (d *Driver) Close() error {
	d.runner.watch.Close()
	return d.Driver.Close()
}

// runner starts and stops units.
type runner struct {
	units    Units
	commands command.Runner
	watch    procwatch.End
}

// changeWithin is the timeout of a start or stop. The unit's own timeouts are
// usually shorter. After the timeout, systemd still continues the job.
const changeWithin = 5 * time.Minute

func (r *runner) unit(i supervisor.Instance) string {
	if i.Name == "b" && r.units.GetOtherUnit() != "" {
		return r.units.GetOtherUnit()
	}
	return r.units.GetUnit()
}

// Start starts the unit of an instance.
func (r *runner) Start(ctx context.Context, i supervisor.Instance, save func(supervisor.Instance) error) error {
	env := fmt.Sprintf("ROSTER_INSTANCE=%s\nROSTER_SERVICES=%q\n", i.Name, strings.Join(i.Services, " "))
	if err := atomicfile.Write(Environment(r.commands.Spec.Dir, i.Name), []byte(env), 0o644); err != nil {
		return fmt.Errorf("write the unit's environment: %w", err)
	}
	i.Started = time.Now().UTC()
	if err := save(i); err != nil {
		return err
	}
	return r.systemctl(ctx, "start", r.unit(i))
}

// End stops the unit of an instance. systemd kills the remaining processes
// after the unit's TimeoutStopSec=.
func (r *runner) End(ctx context.Context, i supervisor.Instance) error {
	s, err := r.show(ctx, r.unit(i))
	if err != nil || s.stopped() {
		return err
	}
	if s.stopsOtherInstances(r.unit(i)) {
		return r.systemctl(ctx, "stop", r.unit(i), "--job-mode=ignore-dependencies")
	}
	return r.systemctl(ctx, "stop", r.unit(i))
}

func (r *runner) systemctl(ctx context.Context, verb, unit string, flags ...string) error {
	commands := r.commands
	commands.Within = changeWithin
	if err := commands.Run(ctx, slices.Concat([]string{"systemctl", verb}, flags, []string{unit})); err != nil {
		return fmt.Errorf("%s %s: %w", verb, unit, errors.Join(err, r.lastJournalLine(ctx, unit)))
	}
	return nil
}

// EndLeftovers does nothing, because systemd ends all processes of a unit.
func (r *runner) EndLeftovers(context.Context, supervisor.Instance) {}

// Look returns the unit's current process. The process changes if systemd restarts the unit.
func (r *runner) Look(ctx context.Context, i supervisor.Instance) (supervisor.Instance, bool, error) {
	s, err := r.show(ctx, r.unit(i))
	if err != nil || s.stopped() {
		return i, false, err
	}
	if i.ID = s.process(i.ID); i.PID != 0 {
		i.Started = i.Began()
	}
	return i, true, nil
}

// Find returns a running unit that this driver did not start, or nil.
func (r *runner) Find(ctx context.Context, _ *supervisor.Instance) (*supervisor.Instance, error) {
	for _, name := range []string{"a", "b"} {
		if name == "b" && r.units.GetOtherUnit() == "" {
			break
		}
		if i, runs, err := r.Look(ctx, supervisor.Instance{Name: name}); runs || err != nil {
			return &i, err
		}
	}
	return nil, nil
}

// ExitReason returns a sentence that says how a unit ended.
func (r *runner) ExitReason(ctx context.Context, i supervisor.Instance) string {
	unit := r.unit(i)
	how := "it was stopped"
	if s, err := r.show(ctx, unit); err == nil && s.result != "" && s.result != "success" {
		how = "it failed (" + s.result + ")"
	}
	if err := r.lastJournalLine(ctx, unit); err != nil {
		return fmt.Sprintf("%s does not run: %s; %v", unit, how, err)
	}
	return fmt.Sprintf("%s does not run: %s", unit, how)
}

// lastJournalLine returns the last line that a unit wrote to the journal, as an
// error. It returns nil if there is none.
func (r *runner) lastJournalLine(ctx context.Context, unit string) error {
	output, err := r.commands.Output(ctx, []string{"journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=1", "_SYSTEMD_UNIT=" + unit})
	if line := command.LastLine([]byte(redact.Addresses(output))); err == nil && line != "" {
		return errors.New("its last line in the journal is: " + line)
	}
	return nil
}

// Booted reports whether systemd booted this host; see sd_booted(3).
func Booted() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}
