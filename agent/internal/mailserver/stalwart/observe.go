package stalwart

import (
	"context"
	"errors"
	"strings"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Observe returns the state of Stalwart and its services.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.local.Processes.Observe(ctx)
	if err != nil {
		return o, err
	}
	delete(o.Services, runner)
	for _, name := range d.local.Spec.Names() {
		if local.IsTask(name) {
			o.Services[name] = daemon.Service{}
		}
	}
	d.addCut(&o)
	if o.Queued = nil; d.local.Facts.SharedStore {
		o.Queued = new(uint32) // all messages are in the shared store, and other nodes can deliver them
	}
	within, cancel := context.WithTimeout(ctx, local.ObserveWithin)
	defer cancel()
	p := local.FindProcess(o.PID)
	if o.PID != 0 {
		o.Unfinished = o.Unfinished || o.Running && d.local.NeedsTakeOver(p)
		d.v016.ObserveRepair(p, &o)
		d.observeProcess(ctx, p, &o)
	}
	o.AddStartFault(d.startFault(within, p))
	o.AddAdvice(local.WarnStartsAsRoot, d.local.RecentRights().AsRoot)
	d.v016.ObserveReload(within, p, &o)
	d.v016.ObserveSenders(ctx, &o)
	return o, nil
}

// observeProcess adds what a running process says about itself.
func (d *Driver) observeProcess(ctx context.Context, p local.Process, o *daemon.Observation) {
	within, cancel := context.WithTimeout(ctx, local.ObserveWithin)
	defer cancel()
	metrics := d.local.API(p).Gauges(within)
	for name, gauge := range gauges {
		s, served := o.Services[name]
		if n, counted := metrics[gauge]; served && counted {
			s.Sessions = count(n)
			o.Services[name] = s
		}
	}
	err := errors.Join(d.observeOutbound(within, p, o, metrics), d.observePaths(within, p, *o))
	if d.local.Facts.HasTasks() {
		d.v016.ObserveTasks(within, p, o)
	}
	v, a, unknown := d.reach(within, p)
	if unknown == nil {
		v.AddRisks(within, p, a, o)
	}
	if o.Queued == nil {
		var n uint32
		if unknown == nil {
			n, unknown = v.Queued(within, a)
		}
		if unknown == nil {
			o.Queued = &n
		} else {
			o.AddUnknown(v1.Observed_OBSERVED_QUEUE, "", diagnosis.Errorf("%w; fix: repair Stalwart, or `stalwart` in this agent's config", unknown))
		}
	}
	if v != nil && within.Err() == nil { // this test needs more time
		err = errors.Join(err, d.observeBlocked(ctx, v, a, o))
	}
	if err != nil && o.Detail == "" {
		why := diagnosis.Of(err)
		o.Detail, o.Fix = strings.ReplaceAll(why.Cause, "\n", "; "), why.Fix
	}
}

// observePaths finds out whether the process refuses JMAP or WebDAV on their shared port.
func (d *Driver) observePaths(ctx context.Context, p local.Process, o daemon.Observation) error {
	if !d.local.OnePort {
		return nil
	}
	known := &d.processes.Of(p).refusedPaths
	refused, err := d.series.Refused(ctx, d.local.API(p))
	if err == nil {
		known.Store(&refused)
	} else if last := known.Load(); last != nil {
		refused = *last
	}
	for _, name := range refused {
		if o.Services[name].Mode == daemon.Open {
			mode := d.local.Mode(name, false)
			o.Services[name] = daemon.Service{Mode: mode, Sessions: new(uint32)} // HTTP requests are short
		}
	}
	return err
}

// observeOutbound finds out whether the process sends mail to other servers, and counts its
// deliveries. An unknown number stays nil, so that a drain takes its full time.
func (d *Driver) observeOutbound(ctx context.Context, p local.Process, o *daemon.Observation, metrics map[string]float64) (err error) {
	if !d.local.Serves(local.Outbound) {
		return nil
	}
	on := true
	if !d.local.Facts.AlwaysSends { // only 0.15 can stop it
		if on, err = d.v015.IsSending(ctx, d.local.API(p)); err != nil {
			on = d.local.Sends() // an unreachable store must not start or stop anything
		}
	}
	mode := d.local.Mode(local.Outbound, on)
	n, unknown := d.deliveries(ctx, p, metrics)
	o.Services[local.Outbound] = daemon.Service{Mode: mode, Sessions: n}
	o.AddUnknown(v1.Observed_OBSERVED_DELIVERIES, local.Outbound, unknown)
	return err
}

// observeBlocked finds out whether the process no longer accepts mail.
func (d *Driver) observeBlocked(ctx context.Context, v series, a admin.Client, o *daemon.Observation) error {
	blocked, detail, err := v.Blocked(ctx, a)
	if blocked && !d.local.IsForeign() { // the check of a Foreign reports it
		// IMAP still answers, but does not get notifications from other nodes.
		for name, s := range o.Services {
			s.Mode = min(s.Mode, daemon.Closed)
			o.Services[name] = s
		}
	}
	o.Detail = strings.Trim(o.Detail+"; "+detail, "; ")
	return err
}

func count(n float64) *uint32 { return new(uint32(max(n, 0))) }

// gauges are Stalwart's session counts for services that have their own
// protocol. Inbound SMTP and submission share a count, and so do JMAP and
// WebDAV. For those, the connections on their ports are counted.
var gauges = map[string]string{
	"imap": "imap_active_connections", "pop3": "pop3_active_connections", "managesieve": "sieve_active_connections",
}

// SharesQueue reports whether the queue is in a store that other nodes reach too. Observations
// then count no messages, since none depends on this host.
func (d *Driver) SharesQueue() bool { return d.local.Facts.SharedStore }

// CountQueue returns the number of messages in Stalwart's queue. With a shared store, they are
// those of all nodes.
func (d *Driver) CountQueue(ctx context.Context) (uint32, error) {
	v, a, err := d.reach(ctx, d.local.Current(ctx))
	if err != nil {
		return 0, err
	}
	return v.Queued(ctx, a)
}

// CountTasks returns the number of tasks that wait for `indexing` or `housekeeping`, on all nodes.
func (d *Driver) CountTasks(ctx context.Context, service string) (uint32, error) {
	return d.v016.CountTasks(ctx, service)
}
