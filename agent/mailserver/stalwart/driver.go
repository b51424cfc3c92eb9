// Package stalwart is the home of Stalwart; see package mailserver. It also has Stalwart's own driver, since
// one process serves all services. Begin reading at Driver.Set.
//
// Each process has the listeners of all its services, and one on loopback for
// management. With package gate around this driver, a change of the services restarts
// nothing. Without the gate, a change needs a new process, which takes over from the old
// one on the same ports. If only one process can use the store (RocksDB or SQLite),
// Stalwart must restart instead.
//
// Around gives the check and the counts to a Stalwart that another driver runs.
//
// The package owns the order of the driver's steps, and package control has the steps. It must not know
// members, assignments or probes. It drives Stalwart 1.x and 0.16; see retired.go for older ones.
package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	v016 "roster/agent/mailserver/stalwart/v016"
	"roster/internal/health/checkpart"
	"roster/internal/thishost"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// DefaultManagementPort is the port of Stalwart's management API on 127.0.0.1.
// A second process that takes over uses the next port.
const DefaultManagementPort = 18080

// runner is the name of a placeholder service that is passed to package process. It is
// Open whenever any real service is wanted, which keeps the process running.
const runner = "stalwart"

// Driver runs one Stalwart.
type Driver struct {
	local    *local.Stalwart
	control  *control.Control
	v016     *v016.Hearing
	parts    []checkpart.Part
	unit     unitState
	relayers relayers
	callers  callerState

	processes local.PerProcess[processState]
	// opened is when the driver read its config. triedNewPorts is true once it has replaced a process for that.
	opened        time.Time
	triedNewPorts atomic.Bool
	// longestStop replaces deliverWithin in tests.
	longestStop time.Duration
	// cut is the notice about the last stop that cut work, or nil.
	cut atomic.Pointer[v1.Notice]
}

// processState has the last answers of one process. Each may be nil.
type processState struct {
	relays       atomic.Pointer[[]uint16]
	refusedPaths atomic.Pointer[[]string]
}

var (
	_ daemon.Driver  = (*Driver)(nil)
	_ daemon.Watcher = (*Driver)(nil)
)

// newDriver returns a driver that has no process of its own.
func newDriver(st *local.Stalwart) *Driver {
	d := &Driver{local: st, control: control.New(st), opened: time.Now()}
	d.v016 = v016.NewHearing(st, d.control.SwitchesTasks)
	d.parts, d.unit.checks = d.checkParts(), hosttool.NewAnswers[struct{}]()
	return d
}

// New returns a driver that continues to manage the process of an earlier
// driver with the same folder. If restart is true, the old process ends before a new
// one starts, even if both could run at the same time.
func New(spec daemon.Spec, c *filev1.StalwartConfig, restart bool) (*Driver, error) {
	c = proto.CloneOf(c)
	c.Program = cmp.Or(c.GetProgram(), "stalwart")
	c.ManagementPort = cmp.Or(c.GetManagementPort(), DefaultManagementPort)
	spec.MayStart = leavingToUnit(c.GetUnit(), spec.MayStart)
	facts, err := local.ReadFacts(c.GetConfig())
	d := newDriver(&local.Stalwart{
		Config: c, Spec: spec, Facts: facts, UID: os.Getuid(), GID: os.Getgid(),
		Overlap: facts.SharedStore && !restart, OnePort: local.OnOnePort(spec.Services),
	})
	d.control.ReadLoginRecord()
	d.local.StartFiles = d.control.FilesOfStart
	err = errors.Join(err, d.local.FindUser())
	if err == nil {
		err = checkConfig(spec, c, facts)
	}
	if err == nil {
		err = d.control.OpenExtras()
	}
	if err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	// Hide the tasks from package process, because switching them needs no new process.
	// The placeholder service (see runner) keeps the process running if only tasks are wanted.
	all := spec
	all.Services = append(slices.Clone(spec.Services), &v1.ServiceClaim{Name: runner})
	all.Services = slices.DeleteFunc(all.Services, func(s *v1.ServiceClaim) bool { return d.local.NeedsNoProcess(s.GetName()) })
	d.local.Processes, err = process.New(all, process.Command{
		ProcessConfig: &filev1.ProcessConfig{Argv: []string{c.GetProgram()}, Env: c.GetEnv()}, Overlap: d.local.Overlap, Arguments: d.arguments,
		RunAs: d.local.RunAsUser, InUnit: d.local.InUnit(),
		Settle: func(ctx context.Context, i process.Instance) error { return d.settle(ctx, local.Process{ID: i.ID}) },
	})
	return d, err
}

// checkConfig returns an error for a password file that cannot be read, and for services that
// Stalwart does not have.
func checkConfig(spec daemon.Spec, c *filev1.StalwartConfig, facts local.Facts) error {
	for _, s := range spec.Services {
		if local.IsBackground(s.GetName()) && (!facts.HasTasks || len(s.GetEndpoints()) > 0) {
			return fmt.Errorf("%s needs a shared store, and has no endpoints: correct or remove the service in this agent's config", s.GetName())
		}
	}
	_, err := admin.ReadPassword(c.GetPasswordFile())
	if err == nil {
		_, err = local.MissingListeners(nil, spec.Services)
	}
	return err
}

// Set changes the services of Stalwart.
func (d *Driver) Set(ctx context.Context, want daemon.Set) error {
	if d.runsRetired(ctx) {
		return d.leaveRetired(ctx, want)
	}
	if want[daemon.Idle] == daemon.Open {
		return d.local.Processes.Set(ctx, want)
	}
	d.local.SetWanted(want)
	if d.control.LacksDefaultCertificate() {
		if p := d.local.Current(ctx); p.PID != 0 {
			d.control.SetDefaultCertificate(ctx, p)
		}
	}

	all := maps.Clone(want)
	d.local.OpenSharedPort(all)
	maps.DeleteFunc(all, func(name string, _ daemon.Mode) bool { return d.local.NeedsNoProcess(name) && d.local.Serves(name) })
	if want.Runs() {
		all[runner] = daemon.Open
	}
	d.local.Started.Store(false)
	if err := errors.Join(d.takeOver(ctx), d.control.StopExtras(ctx, want)); err != nil {
		return err
	}
	if err := d.local.Processes.Set(ctx, all); err != nil || !want.Runs() {
		return err
	}
	// One attempt is enough: each one starts processes, and the next would fail in the same way.
	if d.local.Overlap && d.lacksNewPort(ctx, want) && !d.triedNewPorts.Swap(true) {
		return d.Replace(ctx)
	}
	if p := d.local.Current(ctx); d.v016.RepairIsDue(p) {
		d.v016.Repair(ctx, p, func() error { return d.replaceAll(ctx, want) })
	}
	d.followCallers(ctx)
	return d.adjust(ctx)
}

// replaceAll replaces the serving process and the extra ones. The extra ones come first, since the old
// process may take minutes to finish its tasks.
func (d *Driver) replaceAll(ctx context.Context, want daemon.Set) error {
	err := errors.Join(d.control.StopExtras(ctx, nil), d.control.StartExtras(ctx, want), d.local.Processes.Replace(ctx))
	if err != nil {
		d.local.Started.Store(false)
	}
	return err
}

// Replace starts a new process that replaces the running one. Use it to load a new
// version or config of Stalwart.
func (d *Driver) Replace(ctx context.Context) error {
	if d.runsRetired(ctx) {
		return control.ErrRetired
	}
	d.local.Started.Store(false)
	if err := d.takeOver(ctx); err != nil {
		return err
	}
	if err := d.local.Processes.Replace(ctx); err != nil || !d.local.Started.Load() {
		return err
	}
	return d.adjust(ctx)
}

// arguments returns the arguments and the environment for a new process.
func (d *Driver) arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	// Check that the port is free. If another program had it, Stalwart would
	// only log that, and the driver would send the password to that program.
	port := strconv.Itoa(d.local.Port(i.Name))
	if _, err := thishost.FreePort("127.0.0.1:" + port); err != nil {
		return nil, nil, fmt.Errorf("port %s is for Stalwart's management: %w; set `stalwart.management_port` in this agent's config to a free port whose next one is free too", port, err)
	}
	if err := d.local.PrepareUser(d.local.Current(ctx)); err != nil {
		return nil, nil, err
	}
	argv, env, err = d.control.Arguments(ctx, i)
	d.local.Started.Store(err == nil)
	return argv, slices.Concat(d.local.Environment(), env, []string{local.PortVariable + "=" + port}), err
}

// ClosesAlone implements daemon.Selector.
func (d *Driver) ClosesAlone(service string) bool { return d.local.ClosesAlone(service) }

// Ended returns a channel that is closed when the current process ends.
func (d *Driver) Ended() <-chan struct{} { return d.local.Processes.Ended() }

// Close releases the driver's resources. Stalwart keeps running.
func (d *Driver) Close() error { return errors.Join(d.control.Close(), d.local.Processes.Close()) }
