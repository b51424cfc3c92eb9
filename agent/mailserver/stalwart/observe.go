package stalwart

import (
	"context"
	"slices"
	"strings"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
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
	d.local.ObserveSharedPort(o)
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
	if d.control.IsRetired(ctx, p) {
		d.observeRetired(&o)
		o.AddStartFault(control.ErrRetired)
		return o, nil
	}
	if o.PID != 0 {
		o.Unfinished = o.Unfinished || o.Running && d.local.NeedsTakeOver(p)
		d.v016.ObserveRepair(p, &o)
		d.observeProcess(ctx, p, &o)
	}
	d.observeCallers(within, p, &o)
	o.AddStartFault(d.startFault(within, p))
	o.AddAdvice(local.WarnStartsAsRoot, d.local.RecentRights().AsRoot)
	d.control.ObserveReload(within, p, &o)
	d.control.ObserveExtras(ctx, p, &o)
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
	d.observeOutbound(within, p, o, metrics)
	err := d.observePaths(within, p, *o)
	if d.local.Facts.HasTasks {
		d.control.ObserveTasks(within, p, o)
	}
	d.control.AddRisks(within, p, o)
	d.control.ObserveDefaultCertificate(within, p, o)
	if o.Queued == nil {
		if n, unknown := d.local.API(p).Count(within, registry.QueuedMessage, nil); unknown == nil {
			o.Queued = &n
		} else {
			o.AddUnknown(v1.Observed_OBSERVED_QUEUE, "", diagnosis.Errorf("%w; fix: repair Stalwart, or `stalwart` in this agent's config", unknown))
		}
	}
	if err != nil && o.Detail == "" {
		why := diagnosis.Of(err)
		o.Detail, o.Fix = strings.ReplaceAll(why.Cause, "\n", "; "), why.Fix
	}
}

// observePaths finds out which web services are off on their shared port.
func (d *Driver) observePaths(ctx context.Context, p local.Process, o daemon.Observation) error {
	if len(d.local.OnePort) == 0 {
		return nil
	}
	known := &d.processes.Of(p).refusedPaths
	refused, err := d.control.Refused(ctx, d.local.API(p))
	if err == nil {
		known.Store(&refused)
	} else if last := known.Load(); last != nil {
		refused = *last
	}
	for _, name := range slices.Concat(refused, d.local.OffWithOpenPaths()) {
		if o.Services[name].Mode == daemon.Open {
			mode := d.local.Mode(name, false)
			o.Services[name] = daemon.Service{Mode: mode, Sessions: new(uint32)} // a refusal cuts no request
		}
	}
	return err
}

// observeOutbound counts the deliveries of a process to other servers. An unknown number stays nil, so
// that a drain takes its full time.
func (d *Driver) observeOutbound(ctx context.Context, p local.Process, o *daemon.Observation, metrics map[string]float64) {
	if !d.local.Serves(local.Outbound) {
		return
	}
	n, unknown := d.deliveries(ctx, p, metrics)
	o.Services[local.Outbound] = daemon.Service{Mode: daemon.Open, Sessions: n}
	o.AddUnknown(v1.Observed_OBSERVED_DELIVERIES, local.Outbound, unknown)
}

func count(n float64) *uint32 { return new(uint32(max(n, 0))) }

// gauges are Stalwart's session counts for services that have their own
// protocol. Inbound SMTP and submission share a count, and so do the web
// services. For those, the connections on their ports are counted.
var gauges = map[string]string{
	"imap": "imap_active_connections", "pop3": "pop3_active_connections", "managesieve": "sieve_active_connections",
}

// SharesQueue reports whether the queue is in a store that other nodes reach too. Observations
// then count no messages, since none depends on this host.
func (d *Driver) SharesQueue() bool { return d.local.Facts.SharedStore }

// CountQueue returns the number of messages in Stalwart's queue. With a shared store, they are
// those of all nodes.
func (d *Driver) CountQueue(ctx context.Context) (uint32, error) {
	return d.local.API(d.local.Current(ctx)).Count(ctx, registry.QueuedMessage, nil)
}

// CountTasks returns the number of tasks that wait for `indexing` or `housekeeping`, on all nodes.
func (d *Driver) CountTasks(ctx context.Context, service string) (uint32, error) {
	return d.control.CountTasks(ctx, service)
}
