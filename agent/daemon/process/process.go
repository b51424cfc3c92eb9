// Package process is a driver that runs a daemon as a process of this host. The process
// has its own Unix session, so it keeps running when the agent ends. Its pid and start
// time are written to disk before the daemon's program starts. So a restarted agent
// finds the process and never starts a second copy. The driver can also find a daemon
// that it did not start, by its ports or a pid file, and take it over without a restart.
//
// The package owns the processes that it started or took over, and never
// signals any other. Package supervisor decides when they start and end. This
// package must not know members, assignments or probes. Begin reading at New.
// All methods are safe for concurrent use. Linux only.
package process

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/supervisor"
	"roster/agent/host/procfs"
)

// Driver runs one daemon.
type Driver struct {
	*supervisor.Driver
	runner *runner
}

var (
	_ daemon.Driver       = (*Driver)(nil)
	_ daemon.Watcher      = (*Driver)(nil)
	_ daemon.SessionEnder = (*Driver)(nil)
)

// New returns a driver that continues to manage the daemon of an earlier driver
// with the same folder. Only one driver at a time may use a folder.
func New(spec daemon.Spec, c Command) (*Driver, error) {
	if err := c.Check().Err(); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	commands := command.Runner{Spec: spec, Env: c.Env}
	r := &runner{command: c, commands: commands, ends: make(map[procfs.ID]*exitStatus)}
	r.life, r.close = context.WithCancel(context.Background())
	s, err := supervisor.New(supervisor.Config{
		Control: command.Control{Runner: commands, Commands: c},
		Overlap: c.Overlap, Fixed: c.Fixed, Settle: c.Settle,
	}, r)
	return &Driver{Driver: s, runner: r}, err
}

// Observe returns the state of the daemon that runs, or that could be taken
// over.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.Driver.Observe(ctx)
	if i := d.Serving(); i != nil && o.Running && o.Detail == "" && !slices.Equal(i.Argv, d.runner.command.Argv) {
		o.Detail = "it runs with the command of an earlier config until it is started again"
	}
	o.AddStartFault(d.runner.startFault())
	return o, err
}

// Ended returns a channel that is closed when the current process ends.
func (d *Driver) Ended() <-chan struct{} {
	if i := d.Serving(); i != nil && i.Alive() {
		return d.runner.watch(i.ID).done
	}
	return nil
}

// Close releases the driver's resources. The daemon keeps running.
func (d *Driver) Close() error {
	err := d.Driver.Close()
	d.runner.close()
	d.runner.watchers.Wait()
	return err
}

// runner starts and ends processes.
type runner struct {
	found    atomic.Pointer[finding]
	command  Command
	commands command.Runner

	// Close cancels life, which stops the goroutines that wait for processes to exit.
	life     context.Context
	close    context.CancelFunc
	watchers sync.WaitGroup

	mu   sync.Mutex
	ends map[procfs.ID]*exitStatus
}

// Look reports whether the process runs.
func (r *runner) Look(_ context.Context, i Instance) (Instance, bool, error) {
	return i, i.Alive(), nil
}
