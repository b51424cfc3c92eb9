// Package stalwart is the home of Stalwart, versions 0.15 and 0.16; see package mailserver. It also has
// Stalwart's own driver. One process serves all services. Begin reading at Driver.Set.
//
// Each process has the listeners of all its services, and one on loopback for
// management. With package gate around this driver, a change of the services restarts
// nothing. Without the gate, a change needs a new process, which takes over from the old
// one on the same ports. If only one process can use the store (RocksDB or SQLite),
// Stalwart must restart instead.
//
// Version 0.15 reads listeners from a file. The driver never changes the operator's
// file. It writes its own file with the operator's settings and Roster's additions, and
// starts Stalwart with this file. Changes made in Stalwart's web interface stay in that
// file until the operator's file changes. Version 0.16 has listeners and roles in its
// database. The driver creates the missing ones there before a process starts, and
// changes only those that it created.
//
// Outbound SMTP is a queue runner without a port. In 0.15 the driver turns it on or off
// for each node. In 0.16 it is a task of the process's own role, as are indexing and
// housekeeping. A process starts with all tasks, and loses some by a reload.
//
// Push follows no reload, so that service has processes of its own, without listeners.
//
// Around gives the check and the counts to a Stalwart that another driver runs.
//
// The package owns Stalwart's processes, through package process. It must not
// know members, assignments or probes. It never sends SIGHUP, which kills
// Stalwart.
package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/user"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/daemon/procfs"
	"roster/internal/health/checkpart"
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
	config *filev1.StalwartConfig
	// overlap is true if a new process can take over from the old one without an interruption.
	overlap bool
	spec    daemon.Spec
	// process and version are nil in a Foreign. foreign is then the process that was found last.
	process  *process.Driver
	version  version
	foreign  atomic.Pointer[serverProcess]
	facts    Facts
	uid, gid int
	// onePort is true if JMAP and WebDAV have the same endpoints. The driver then opens
	// and closes them with rules for their URL paths.
	onePort bool
	parts   []checkpart.Part

	// sends is true if the process should deliver mail to other servers.
	sends atomic.Bool
	// started is true if the last Set started a new process. That process
	// already has the wanted settings.
	started atomic.Bool
	// attempt has the circumstances in which a part of the check was last tried, or is nil.
	attempt atomic.Pointer[checkpart.Attempt]
	reload  reloadTest
	hearing hearingPart

	mu   sync.Mutex
	want daemon.Set
	apis apis
	// tested is the process that was last tested for whether it still accepts
	// mail. blocked is the result.
	tested   procfs.ID
	testedAt time.Time
	blocked  bool
	// taken is another node's claim to this node's id, or nil.
	taken *nodeTakenError
	push  pushSenders
	// longestStop replaces deliverWithin in tests.
	longestStop time.Duration
	// cut is the notice about the last stop that cut work, or nil.
	cut atomic.Pointer[v1.Notice]
}

var (
	_ daemon.Driver  = (*Driver)(nil)
	_ daemon.Watcher = (*Driver)(nil)
)

// New returns a driver that continues to manage the process of an earlier
// driver with the same folder. If restart is true, the old process ends before a new
// one starts, even if both could run at the same time.
func New(spec daemon.Spec, c *filev1.StalwartConfig, restart bool) (*Driver, error) {
	c = proto.CloneOf(c)
	c.Program = cmp.Or(c.GetProgram(), "stalwart")
	c.ManagementPort = cmp.Or(c.GetManagementPort(), DefaultManagementPort)
	d := &Driver{config: c, spec: spec, apis: make(apis), uid: os.Getuid(), gid: os.Getgid()}
	d.sends.Store(true)
	d.parts = d.checkParts()
	facts, err := ReadFacts(c.GetConfig())
	d.facts, d.version = facts, v015{d}
	d.overlap = facts.SharedStore && !restart
	d.onePort = onePort(spec.Services) && !facts.ownPaths
	if facts.is016 {
		d.version = v016{d}
	}
	err = errors.Join(err, d.findUser())
	if err == nil {
		err = checkConfig(spec, c, facts)
	}
	if err == nil {
		err = d.openSenders()
	}
	if err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	// Hide the tasks from package process, because switching them needs no new process.
	// The placeholder service (see runner) keeps the process running if only tasks are wanted.
	all := spec
	all.Services = append(slices.Clone(spec.Services), &v1.ServiceClaim{Name: runner})
	all.Services = slices.DeleteFunc(all.Services, func(s *v1.ServiceClaim) bool { _, isTask := tasks[s.GetName()]; return isTask })
	d.process, err = process.New(all, process.Command{
		ProcessConfig: &filev1.ProcessConfig{Argv: []string{c.GetProgram()}, Env: c.GetEnv()}, Overlap: d.overlap, Arguments: d.arguments,
		Settle: func(ctx context.Context, i process.Instance) error { return d.settle(ctx, serverProcess{i.ID}) },
	})
	return d, err
}

// checkConfig returns an error for a password file that cannot be read, and for services that
// Stalwart does not have.
func checkConfig(spec daemon.Spec, c *filev1.StalwartConfig, facts Facts) error {
	for _, s := range spec.Services {
		if _, isTask := tasks[s.GetName()]; isTask && s.GetName() != outbound && (!facts.hasTasks() || len(s.GetEndpoints()) > 0) {
			return fmt.Errorf("%s needs `driver: stalwart`, Stalwart 0.16 and a shared store, and has no endpoints: correct or remove the service in this agent's config", s.GetName())
		}
	}
	_, err := readPassword(c.GetPasswordFile())
	if err == nil {
		_, err = missingListeners(nil, spec.Services, false)
	}
	return err
}

// findUser finds the user and the group of the Stalwart process.
func (d *Driver) findUser() error {
	if d.config.GetUser() == "" {
		return nil
	}
	u, err := user.Lookup(d.config.GetUser())
	if err != nil {
		return fmt.Errorf("%w: correct `stalwart.user` in this agent's config", err)
	}
	group := u.Gid
	if d.config.GetGroup() != "" {
		g, err := user.LookupGroup(d.config.GetGroup())
		if err != nil {
			return fmt.Errorf("%w: correct `stalwart.group` in this agent's config", err)
		}
		group = g.Gid
	}
	uid, err := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(group)
	d.uid, d.gid = uid, gid
	return errors.Join(err, err2)
}

// Set changes the services of Stalwart.
func (d *Driver) Set(ctx context.Context, want daemon.Set) error {
	if want[daemon.Idle] == daemon.Open {
		return d.process.Set(ctx, want)
	}
	d.reload.interrupt()
	manages := serves(d.spec.Services, outbound)
	d.sends.Store(!manages || d.facts.AlwaysSends || want[outbound] == daemon.Open)
	d.mu.Lock()
	d.want = maps.Clone(want)
	d.mu.Unlock()

	all := maps.Clone(want)
	maps.DeleteFunc(all, func(name string, _ daemon.Mode) bool {
		_, isTask := tasks[name]
		return isTask && serves(d.spec.Services, name)
	})
	if want.Runs() {
		all[runner] = daemon.Open
	}
	d.openSharedPort(all)
	d.started.Store(false)
	if err := errors.Join(d.takeOver(ctx), d.stopSenders(ctx, want)); err != nil {
		return err
	}
	if err := d.process.Set(ctx, all); err != nil || !want.Runs() {
		return err
	}
	if slices.Contains(slices.Collect(maps.Values(want)), daemon.Open) && d.isBlocked(ctx) {
		if !d.overlap {
			return fmt.Errorf("daemon %s: %w", d.spec.Name, ErrBlocked)
		}
		return d.Replace(ctx)
	}
	if p := d.currentProcess(ctx); d.repairIsDue(p) {
		return d.replaceDeaf(ctx, p, want)
	}
	return d.adjust(ctx)
}

// adjust changes the settings that a running process can change.
func (d *Driver) adjust(ctx context.Context) error {
	err := d.claimNode(ctx)
	if taken := (*nodeTakenError)(nil); errors.As(err, &taken) {
		return fmt.Errorf("daemon %s: %w", d.spec.Name, err)
	}
	d.mu.Lock()
	want := d.want
	d.mu.Unlock()
	return errors.Join(err, d.switchTasks(ctx, want), d.switchOutbound(ctx), d.switchPaths(ctx), d.startSenders(ctx, want))
}

// switchPaths applies the wanted modes of JMAP and WebDAV if they share a port.
func (d *Driver) switchPaths(ctx context.Context) error {
	if !d.onePort || d.started.Load() || !d.awaitAPI(ctx) {
		return nil
	}
	if err := d.version.switchPaths(ctx, d.api(d.currentProcess(ctx))); err != nil {
		return fmt.Errorf("daemon %s: keep JMAP and WebDAV apart: %w", d.spec.Name, err)
	}
	return nil
}

// switchOutbound starts or stops outbound SMTP according to the wanted set, in 0.15.
func (d *Driver) switchOutbound(ctx context.Context) error {
	on := d.sends.Load()
	if !serves(d.spec.Services, outbound) || d.facts.AlwaysSends {
		return nil
	}
	// A new process reads the setting from its file. But until the cluster has its first
	// spam rules, Stalwart may reset the setting at each start, and briefly send mail. So
	// if outbound SMTP should be off, check even a new process.
	if d.started.Load() && on || !d.awaitAPI(ctx) {
		return nil
	}
	if err := (v015{d}).switchOutbound(ctx, d.api(d.currentProcess(ctx)), on); err != nil {
		return fmt.Errorf("daemon %s: switch outbound SMTP: %w", d.spec.Name, err)
	}
	return nil
}

// Replace starts a new process that replaces the running one. Use it to load a new
// version or config of Stalwart.
func (d *Driver) Replace(ctx context.Context) error {
	d.reload.interrupt()
	d.started.Store(false)
	if err := d.takeOver(ctx); err != nil {
		return err
	}
	if err := d.process.Replace(ctx); err != nil || !d.started.Load() {
		return err
	}
	return d.adjust(ctx)
}

// Ended returns a channel that is closed when the current process ends.
func (d *Driver) Ended() <-chan struct{} { return d.process.Ended() }

// Close releases the driver's resources. Stalwart keeps running.
func (d *Driver) Close() error {
	d.reload.interrupt()
	return errors.Join(d.push.close(), d.process.Close())
}
