// Package gate starts and stops services without reconfiguring the daemon. The daemon
// keeps the ports of all its services open, and nftables rules refuse new connections to
// the services that are not wanted. Open sessions continue.
//
// The package owns the nftables table, and a driver that wraps any other
// driver. It must not know what that driver runs. The rules are in the kernel,
// so they remain when the agent ends. The package needs Linux 5.9 or later and
// the program nft; see Works. Begin reading at New.
//
// Connections from the host itself are never refused, so the agent's own probes
// do not notice the rules.
package gate

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// New returns a driver that runs a daemon with an inner driver, and opens and closes its
// services in the table. While any service is wanted, the inner driver must keep all
// services with endpoints open. Only the inner driver controls services without endpoints.
//
// Services that share an endpoint, such as JMAP and WebDAV on one port, are
// open while one of them is wanted, unless the inner driver is a
// daemon.Selector that can close them separately.
func New(inner daemon.Driver, table *Table, spec daemon.Spec) daemon.Driver {
	if table != nil {
		table.addServices(spec.Services)
	}
	return &driver{inner: inner, table: table, spec: spec, services: spec.Services}
}

type driver struct {
	inner daemon.Driver
	table *Table
	spec  daemon.Spec

	mu      sync.Mutex
	want    daemon.Set // the last set that was written to the table
	reached daemon.Set // the last set that was reached; nil until the first one
	// lacks are the services that the process could not start when it was last observed.
	lacks []string
	// services has every address at which the daemon listened when it last did.
	services []*v1.ServiceClaim
	pid      int
	// foreign is true if another program had a port at the last observation.
	foreign bool
}

// addresses returns the addresses of the daemon's services, as the host shows them.
func (d *driver) addresses() addresses {
	d.mu.Lock()
	defer d.mu.Unlock()
	if services, listens := sockets.Complete(d.spec.Services, d.pid, d.table.allServices()...); listens {
		d.services = services
	}
	return resolve(d.services)
}

// Set changes all rules in one transaction, before it starts the daemon.
func (d *driver) Set(ctx context.Context, want daemon.Set) error {
	if err := d.spec.CheckSet(want); err != nil {
		return err
	}
	at := d.addresses()
	closed := at.below(daemon.Open, want)
	all := d.innerSet(want, closed)
	if !want.Runs() {
		// After the daemon has stopped, its ports are opened, because another
		// program may use them later. They stay closed if the daemon may start
		// by itself.
		if err := d.inner.Set(ctx, all); err != nil {
			return err
		}
		if _, returns := d.inner.(daemon.SelfStarter); returns {
			return d.table.set(ctx, d.spec.Name, at.of(closed...))
		}
		return d.table.set(ctx, d.spec.Name, nil)
	}
	// A full disk must not stop the daemon's services. The worker calls Set again.
	notSaved := d.table.set(ctx, d.spec.Name, at.of(closed...))
	if notSaved != nil && !errors.Is(notSaved, errNotSaved) {
		return notSaved
	}
	d.mu.Lock()
	d.want = want
	d.mu.Unlock()
	if err := d.inner.Set(ctx, all); err != nil {
		if errors.Is(err, daemon.ErrPortTaken) {
			// The other program and its clients must not be affected.
			return errors.Join(err, d.table.set(ctx, d.spec.Name, nil))
		}
		return err
	}
	// A daemon that has just started may listen at more addresses than were known.
	if now := d.addresses(); !slices.Equal(now.closed(want), at.closed(want)) {
		at, notSaved = now, d.table.set(ctx, d.spec.Name, now.closed(want))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	_, err := sockets.Destroy(at.ended(d.reached, want), math.MaxInt)
	if err == nil {
		d.reached = want
	}
	return errors.Join(err, notSaved)
}

// innerSet returns the set for the inner driver. closed are the endpoints that the table closes.
func (d *driver) innerSet(want daemon.Set, closed []*v1.Endpoint) daemon.Set {
	all := maps.Clone(want)
	for _, s := range d.spec.Services {
		left := d.closesAlone(s) && !slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return slices.Contains(closed, e) })
		if want.Runs() && len(s.GetEndpoints()) > 0 && !left {
			all[s.GetName()] = daemon.Open
		}
	}
	d.keepPartial(want, all)
	return all
}

// keepPartial changes the inner driver's set, all, to avoid an unplanned restart. A
// process that is older than the gate or the config may lack some services. Opening them
// would replace the process, so they stay off until one of them is wanted. Members plan
// that start, and limit how many nodes restart at once.
func (d *driver) keepPartial(want, all daemon.Set) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.ContainsFunc(d.lacks, func(name string) bool { return want[name] == daemon.Open }) {
		for _, name := range d.lacks {
			all[name] = want[name]
		}
	}
}

// closesAlone reports whether the inner driver can close a service that shares
// its port.
func (d *driver) closesAlone(s *v1.ServiceClaim) bool {
	selector, is := d.inner.(daemon.Selector)
	return is && selector.ClosesAlone(s.GetName())
}

// Observe reads the closed services from the kernel. Without the table, all
// services are Open.
func (d *driver) Observe(ctx context.Context) (daemon.Observation, error) {
	seen, err := d.inner.Observe(ctx)
	d.remember(seen)
	seen.Notices = append(seen.Notices, d.table.notices()...)
	if err != nil || !seen.Running && !seen.Adoptable {
		return seen, err
	}
	closed, err := d.table.closed(ctx)
	if err != nil {
		return seen, err
	}
	d.mu.Lock()
	want := d.want
	d.mu.Unlock()
	at := d.addresses()
	wanted := at.closed(want)
	if want != nil && slices.ContainsFunc(wanted, func(p address) bool { _, has := closed[p]; return !has }) {
		seen.Unfinished = true
	}
	for i, s := range d.spec.Services {
		now := seen.Services[s.GetName()]
		if now.Mode != daemon.Open || len(s.GetEndpoints()) == 0 {
			continue
		}
		own, isOpen := at.of(at.services[i].GetEndpoints()...), func(p address) bool { return !closed.covers(p) }
		anyOpen := slices.ContainsFunc(at.of(s.GetEndpoints()...), isOpen)
		switch {
		case d.closesAlone(s) && anyOpen:
			// The table does not close the port. If the daemon refused the
			// service, the inner driver would have reported it.
		case want != nil && !slices.ContainsFunc(own, func(p address) bool { return closed.covers(p) != slices.Contains(wanted, p) }):
			now.Mode = want[s.GetName()]
		case !anyOpen:
			now.Mode = daemon.Closed
			seen.Unfinished = seen.Unfinished || slices.ContainsFunc(own, isOpen) // the daemon listens at more addresses
		case slices.ContainsFunc(own, closed.covers):
			seen.Unfinished = true // an earlier config or an operator closed one of its ports
		}
		seen.Services[s.GetName()] = now
	}
	return seen, nil
}

// remember keeps the parts of an observation that Set and Refuse need.
func (d *driver) remember(seen daemon.Observation) {
	var others []sockets.Socket
	if !seen.Running && !seen.Adoptable {
		others, _ = sockets.At(sockets.Listening, d.spec.Endpoints(nil)) // without the list, none is known
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lacks, d.pid, d.foreign = nil, int(seen.PID), len(others) > 0
	for name, s := range seen.Services {
		if seen.Partial && s.Mode == daemon.Absent {
			d.lacks = append(d.lacks, name)
		}
	}
}

// Ended returns the inner driver's channel, or nil if that driver cannot detect
// the end.
func (d *driver) Ended() <-chan struct{} {
	if w, ok := d.inner.(daemon.Watcher); ok {
		return w.Ended()
	}
	return nil
}

// EndSessions calls the inner driver. It returns errors.ErrUnsupported if that
// driver cannot end single sessions.
func (d *driver) EndSessions(ctx context.Context, service string, most int) error {
	if e, ok := d.inner.(daemon.SessionEnder); ok {
		return e.EndSessions(ctx, service, most)
	}
	return errors.ErrUnsupported
}

func (d *driver) Close() error { return d.inner.Close() }
