package stalwart

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Observe returns the state of Stalwart and its services.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.process.Observe(ctx)
	if err != nil {
		return o, err
	}
	delete(o.Services, runner)
	for name := range tasks {
		if serves(d.spec.Services, name) {
			o.Services[name] = daemon.Service{}
		}
	}
	d.addCut(&o)
	if o.Queued = nil; d.facts.SharedStore {
		o.Queued = new(uint32) // all messages are in the shared store, and other nodes can deliver them
	}
	within, cancel := context.WithTimeout(ctx, observeWithin)
	defer cancel()
	p := findProcess(o.PID)
	if o.PID != 0 {
		o.Unfinished = o.Unfinished || o.Running && d.needsTakeOver(p)
		d.observeRepair(p, &o)
		d.observeProcess(ctx, p, &o)
	}
	o.AddStartFault(d.startFault(within, p))
	d.observeReload(within, p, &o)
	d.observeSenders(ctx, &o)
	return o, nil
}

// observeWithin limits the API calls of one observation. They hang while the database is silent.
const observeWithin = 4 * time.Second

// observeProcess adds what a running process says about itself.
func (d *Driver) observeProcess(ctx context.Context, p serverProcess, o *daemon.Observation) {
	within, cancel := context.WithTimeout(ctx, observeWithin)
	defer cancel()
	a := d.api(p)
	metrics := a.gauges(within)
	for name, gauge := range gauges {
		s, served := o.Services[name]
		if n, counted := metrics[gauge]; served && counted {
			s.Sessions = count(n)
			o.Services[name] = s
		}
	}
	err := errors.Join(d.observeOutbound(within, p, o, metrics), d.observePaths(within, a, *o))
	if d.facts.hasTasks() {
		d.observeTasks(within, p, o)
	}
	v, unknown := d.versionAt(within, a)
	if unknown == nil {
		observeRisks(within, v, p, a, o)
	}
	if o.Queued == nil {
		var n uint32
		if unknown == nil {
			n, unknown = v.queued(within, a)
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

// observeRisks adds the warnings of a process, and its shards of push.
func observeRisks(ctx context.Context, v version, p serverProcess, a api, o *daemon.Observation) {
	if v, is016 := v.(v016); is016 {
		o.Push = v.observeShards(ctx, p, a)
	}
	warnings := v.warnings(ctx, p, a)
	for _, code := range slices.Sorted(maps.Keys(warnings)) {
		if code == WarnRecoveryAdmin || errors.Is(warnings[code], errHeaderExpected) {
			o.AddAdvice(code, warnings[code])
		} else {
			o.AddWarning(code, warnings[code])
		}
	}
}

// observePaths finds out whether the process refuses JMAP or WebDAV on their shared port.
func (d *Driver) observePaths(ctx context.Context, a api, o daemon.Observation) error {
	if !d.onePort {
		return nil
	}
	refused, err := d.version.refused(ctx, a)
	if err == nil {
		a.refusedPaths.Store(&refused)
	} else if last := a.refusedPaths.Load(); last != nil {
		refused = *last
	}
	for _, name := range refused {
		if o.Services[name].Mode == daemon.Open {
			mode := d.mode(name, false)
			o.Services[name] = daemon.Service{Mode: mode, Sessions: new(uint32)} // HTTP requests are short
		}
	}
	return err
}

// observeOutbound finds out whether the process sends mail to other servers, and counts its
// deliveries. An unknown number stays nil, so that a drain takes its full time.
func (d *Driver) observeOutbound(ctx context.Context, p serverProcess, o *daemon.Observation, metrics map[string]float64) (err error) {
	if !serves(d.spec.Services, outbound) {
		return nil
	}
	on := true
	if !d.facts.AlwaysSends {
		var q queue // only 0.15 can stop it
		q, err = d.api(p).queue(ctx)
		if on = q.sends(); err != nil {
			on = d.sends.Load() // an unreachable store must not start or stop anything
		}
	}
	mode := d.mode(outbound, on)
	n, unknown := d.deliveries(ctx, p, metrics)
	o.Services[outbound] = daemon.Service{Mode: mode, Sessions: n}
	o.AddUnknown(v1.Observed_OBSERVED_DELIVERIES, outbound, unknown)
	return err
}

// observeBlocked finds out whether the process no longer accepts mail.
func (d *Driver) observeBlocked(ctx context.Context, v version, a api, o *daemon.Observation) error {
	blocked, detail, err := v.blocked(ctx, a)
	if blocked && d.process != nil { // the check of a Foreign reports it
		// IMAP still answers, but does not get notifications from other nodes.
		for name, s := range o.Services {
			s.Mode = min(s.Mode, daemon.Closed)
			o.Services[name] = s
		}
	}
	o.Detail = strings.Trim(o.Detail+"; "+detail, "; ")
	return err
}

// mode returns the mode of a service that the running process can turn on and off. A
// service that is off is Absent if the wanted set says so, and otherwise Closed.
func (d *Driver) mode(service string, on bool) daemon.Mode {
	d.mu.Lock()
	defer d.mu.Unlock()
	want := d.want[service]
	switch {
	case on:
		return daemon.Open
	case want == daemon.Open:
		return daemon.Closed
	}
	return want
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
func (d *Driver) SharesQueue() bool { return d.facts.SharedStore }

// CountQueue returns the number of messages in Stalwart's queue. With a shared store, they are
// those of all nodes.
func (d *Driver) CountQueue(ctx context.Context) (uint32, error) {
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	if err != nil {
		return 0, err
	}
	return v.queued(ctx, a)
}
