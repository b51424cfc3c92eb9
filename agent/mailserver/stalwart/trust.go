package stalwart

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"time"

	"roster/agent/mailserver/stalwart/control"
	"roster/agent/watch/trusted"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// askRelaysEvery is the pause between two questions about who may relay.
const askRelaysEvery = time.Minute

var errUnlisted = errors.New(control.RelaySetting + " tests the client's address, and names none")

// relayers has Stalwart's last answer about who may relay. It stays while Stalwart does not answer.
type relayers struct {
	mu         sync.Mutex
	asked      time.Time
	networks   []string
	incomplete error
}

var _, _ trusted.Teller = (*Driver)(nil), (*Foreign)(nil)

// Trusted implements trusted.Teller. The addresses that Stalwart only exempts from its bans do not count: a
// balancer without the header needs that.
func (d *Driver) Trusted(ctx context.Context, e *v1.Endpoint, _ []netip.Prefix) ([]trusted.List, error) {
	if !service.Of(e.GetService()).Queues {
		return nil, nil
	}
	r := &d.relayers
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.asked) >= askRelaysEvery {
		d.askRelays(ctx)
	}
	return []trusted.List{{Setting: control.RelaySetting, Networks: r.networks}}, r.incomplete
}

func (d *Driver) askRelays(ctx context.Context) {
	p := d.local.Current(ctx)
	if p.PID == 0 { // another program may have the port, and must not get the password
		return
	}
	r := &d.relayers
	r.asked = time.Now()
	networks, complete, err := control.RelayNetworks(ctx, d.local.API(p))
	if err != nil {
		return // the check reports a lost store or a refused login
	}
	r.networks, r.incomplete = networks, nil
	if !complete {
		r.incomplete = errUnlisted
	}
}

// Trusted is like Driver.Trusted.
func (f *Foreign) Trusted(ctx context.Context, e *v1.Endpoint, balancers []netip.Prefix) ([]trusted.List, error) {
	return f.d.Trusted(ctx, e, balancers)
}
