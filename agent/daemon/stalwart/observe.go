package stalwart

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"roster/agent/daemon"
)

// Observe returns the state of Stalwart and its services.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.process.Observe(ctx)
	if err != nil {
		return o, err
	}
	delete(o.Services, runner)
	if serves(d.spec.Services, outbound) {
		o.Services[outbound] = daemon.Service{}
	}
	if o.Queued = nil; d.facts.SharedStore {
		o.Queued = new(uint32) // all messages are in the shared store, and other nodes can deliver them
	}
	if o.PID == 0 {
		return o, nil
	}
	a := d.api(findProcess(o.PID))
	metrics, err := a.gauges(ctx)
	for name, gauge := range gauges {
		s, served := o.Services[name]
		if n, counted := metrics[gauge]; served && counted {
			s.Sessions = count(n)
			o.Services[name] = s
		}
	}
	err = errors.Join(err, d.observePaths(ctx, a, o), d.observeOutbound(ctx, a, o, metrics), d.observeBlocked(ctx, a, &o))
	if !d.facts.SharedStore {
		n, err2 := d.version.queued(ctx, a)
		if err = errors.Join(err, err2); err2 == nil {
			o.Queued = &n
		}
	}
	if err != nil && o.Detail == "" {
		o.Detail = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	return o, nil
}

// observePaths finds out whether the process refuses JMAP or WebDAV on their shared port.
func (d *Driver) observePaths(ctx context.Context, a api, o daemon.Observation) error {
	if !d.onePort {
		return nil
	}
	refused, err := d.version.refused(ctx, a)
	for _, name := range refused {
		if o.Services[name].Mode == daemon.Open {
			mode, _ := d.mode(name, false)
			o.Services[name] = daemon.Service{Mode: mode, Sessions: new(uint32)} // HTTP requests are short
		}
	}
	return err
}

// observeOutbound finds out whether the process sends mail to other servers.
func (d *Driver) observeOutbound(ctx context.Context, a api, o daemon.Observation, metrics map[string]float64) error {
	if !serves(d.spec.Services, outbound) {
		return nil
	}
	on, err := d.version.sending(ctx, a)
	if err != nil {
		on = d.sends.Load() // an unreachable store must not start or stop anything
	}
	mode, wanted := d.mode(outbound, on)
	s := daemon.Service{Mode: mode}
	if n, ok := metrics[deliveries]; ok {
		s.Sessions = count(n)
	} else if !wanted {
		s.Sessions = new(uint32) // current deliveries continue, and a drain need not wait for them
	}
	o.Services[outbound] = s
	return err
}

// observeBlocked finds out whether the process no longer accepts mail.
func (d *Driver) observeBlocked(ctx context.Context, a api, o *daemon.Observation) error {
	blocked, detail, err := d.version.blocked(ctx, a)
	if blocked {
		// IMAP still answers, but does not get notifications from other nodes.
		for name, s := range o.Services {
			s.Mode = min(s.Mode, daemon.Closed)
			o.Services[name] = s
		}
	}
	o.Detail = cmp.Or(o.Detail, detail)
	return err
}

// mode returns the mode of a service that the running process can turn on and off. A
// service that is off is Absent if the wanted set says so, and otherwise Closed.
func (d *Driver) mode(service string, on bool) (is daemon.Mode, wanted bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	want, known := d.want[service]
	switch {
	case on:
		return daemon.Open, !known || want == daemon.Open
	case want == daemon.Open:
		return daemon.Closed, true
	}
	return want, false
}

func count(n float64) *uint32 { return new(uint32(max(n, 0))) }

// gauges are Stalwart's session counts for services that have their own
// protocol. Inbound SMTP and submission share a count, and so do JMAP and
// WebDAV. For those, the connections on their ports are counted.
var gauges = map[string]string{
	"imap": "imap_active_connections", "pop3": "pop3_active_connections", "managesieve": "sieve_active_connections",
}
