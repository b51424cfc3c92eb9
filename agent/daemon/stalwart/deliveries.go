package stalwart

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/sockets"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// deliveries is Stalwart's metric for connections to other servers.
const deliveries = "delivery_active_connections"

const (
	// settleWithin is how long settle waits for the connections of clients, and for an
	// unknown number of deliveries.
	settleWithin = 10 * time.Second
	// deliverWithin is how long it waits for deliveries. Another node repeats a delivery that
	// was cut, so the mail may arrive twice.
	deliverWithin = 2 * time.Minute
)

// deliveries returns the number of deliveries to other servers that a process has in
// progress. It counts the connections to port 25 and to the ports of relay hosts, and also
// uses the metrics if there are any.
func (d *Driver) deliveries(ctx context.Context, p serverProcess, metrics map[string]float64) (*uint32, error) {
	a := d.api(p)
	v, err := d.versionAt(ctx, a)
	if err == nil {
		var ports []uint16
		if ports, err = v.relayPorts(ctx, a); err == nil {
			a.relays.Store(&ports)
		}
	}
	n := 0
	if ports := a.relays.Load(); ports != nil { // the last list is good enough while the database is lost
		if n, err = sockets.Outgoing(p.PID, append([]uint16{25}, *ports...)); err != nil {
			err = fmt.Errorf("the agent cannot see the connections of Stalwart's process: %w", err)
		}
	}
	gauge, measured := metrics[deliveries]
	if err != nil && !measured {
		return nil, fmt.Errorf("%w; fix: correct that, or enable Stalwart's Prometheus metrics without a password", err)
	}
	return count(max(float64(n), gauge)), nil
}

func (v v016) relayPorts(ctx context.Context, a api) (ports []uint16, err error) {
	routes, err := a.list(ctx, "x:MtaRoute")
	for _, r := range routes {
		if port, has := r["port"].(float64); has {
			ports = append(ports, uint16(port))
		}
	}
	return ports, err
}

func (v v015) relayPorts(ctx context.Context, a api) (ports []uint16, err error) {
	routes, err := a.settings(ctx, url.Values{"prefixes": {"queue.route"}})
	for key, value := range routes {
		if port, err := strconv.ParseUint(value, 10, 16); err == nil && strings.HasSuffix(key, ".port") {
			ports = append(ports, uint16(port))
		}
	}
	return ports, err
}

// settle waits, for a limited time, until a process has no SMTP or HTTP connection and no
// delivery. When Stalwart shuts down, it refuses the messages that it is still receiving.
func (d *Driver) settle(ctx context.Context, p serverProcess) error {
	var endpoints []*v1.Endpoint
	for _, s := range d.spec.Services {
		if p := protocols[s.GetName()]; p == "smtp" || p == "lmtp" || p == "http" {
			endpoints = append(endpoints, s.GetEndpoints()...)
		}
	}
	for tries, began := 0, time.Now(); p.PID == 0 || p.Alive(); tries++ {
		open, err := sockets.At(sockets.Established, endpoints)
		busy := len(open) > 0 && sockets.Held(p.PID, open)
		within, cancel := context.WithTimeout(ctx, observeWithin)
		n, err2 := d.deliveries(within, p, d.api(p).gauges(within))
		cancel()
		var limit time.Duration
		if n != nil && *n > 0 {
			limit = deliverWithin
		} else if busy || errors.Join(err, err2) != nil {
			limit = settleWithin
		}
		if time.Since(began) >= limit || !pause.For(ctx, pause.Doubled(50*time.Millisecond, 500*time.Millisecond, tries)) {
			break
		}
	}
	return ctx.Err()
}
