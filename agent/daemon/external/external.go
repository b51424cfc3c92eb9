// Package external is a driver for a daemon that something else starts and stops, such as
// a container engine. The driver only watches the daemon's ports and counts its sessions.
// Package gate, around this driver, opens and closes the services.
//
// The package must not know members, assignments or probes, and never signals a process.
// Begin reading at New. All methods are safe for concurrent use.
package external

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/sockets"
	"roster/agent/host/procwatch"
	"roster/internal/diagnosis"
	"roster/proto/hostport"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// ErrStopped means that the daemon does not run.
var ErrStopped = diagnosis.Errorf("nothing listens on its ports, and Roster does not start it; fix: start its container or process")

// Driver watches one daemon.
type Driver struct {
	control command.Control
	// managed is true after the first Set. Until then the daemon can be taken over.
	managed atomic.Bool
	watch   procwatch.End
}

var _ daemon.SelfStarter = (*Driver)(nil)

// New returns a driver that continues the work of an earlier driver with the same folder.
func New(spec daemon.Spec) (*Driver, error) {
	d := &Driver{control: command.Control{Runner: command.Runner{Spec: spec}, Commands: &filev1.ExecConfig{}}}
	var record *struct{}
	if err := errors.Join(os.MkdirAll(spec.Dir, 0o755), d.control.ReadRecord(&record)); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	d.managed.Store(record != nil)
	return d, nil
}

// Set takes the daemon over. It returns ErrStopped if the daemon should run and does not.
func (d *Driver) Set(ctx context.Context, want daemon.Set) error {
	err := d.control.Spec.CheckSet(want)
	if err == nil && !d.managed.Load() {
		err = d.control.WriteRecord(struct{}{})
		d.managed.Store(err == nil)
	}
	if err != nil || !want.Runs() {
		return err
	}
	seen, err := d.Observe(ctx)
	if err == nil && !seen.Running {
		err = fmt.Errorf("daemon %s: %w", d.control.Spec.Name, ErrStopped)
	}
	return err
}

// Observe returns the state of the daemon. It runs if one of its ports is open.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	spec := d.control.Spec
	o := daemon.Observation{Services: make(map[string]daemon.Service)}
	listening, err := sockets.At(sockets.Listening, spec.Endpoints(nil))
	if err != nil {
		return o, fmt.Errorf("daemon %s: look for listeners: %w", spec.Name, err)
	}
	runs := slices.ContainsFunc(spec.Endpoints(nil), func(e *v1.Endpoint) bool {
		return len(sockets.Among(listening, []*v1.Endpoint{e})) > 0 || accepts(ctx, e)
	})
	for _, name := range spec.Names() {
		if o.Services[name] = (daemon.Service{}); runs {
			o.Services[name] = daemon.Service{Mode: daemon.Open}
		}
	}
	if runs {
		o.Running = d.managed.Load()
		o.Adoptable = !o.Running
		d.watch.Follow(spec, o)
		d.control.Count(ctx, &o)
	}
	return o, ctx.Err()
}

// accepts reports whether an endpoint accepts a connection. A port that the host forwards
// to a container may have no listener on the host.
func accepts(ctx context.Context, e *v1.Endpoint) bool {
	dialer := net.Dialer{Timeout: time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", hostport.Join(e.GetHost(), e.GetPort()))
	if err == nil {
		sockets.NoteOwn(conn)
		_ = conn.Close()
	}
	return err == nil
}

// StartsItself implements daemon.SelfStarter.
func (d *Driver) StartsItself() {}

// Ended returns a channel that is closed when the process that listens on the ports ends.
func (d *Driver) Ended() <-chan struct{} { return d.watch.Ended() }

// Close releases the driver's resources.
func (d *Driver) Close() error {
	d.watch.Close()
	return nil
}
