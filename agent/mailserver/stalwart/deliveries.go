package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/proto/english"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// deliveries is Stalwart's metric for connections to other servers.
const deliveries = "delivery_active_connections"

const (
	// settleWithin is how long settle waits for the connections of clients, and for an
	// unknown number of deliveries.
	settleWithin = 10 * time.Second
	// deliverWithin is how long it waits for deliveries and housekeeping.
	deliverWithin = 2 * time.Minute
)

// deliveries returns the number of deliveries to other servers that a process has in
// progress. It counts the connections to port 25 and to the ports of relay hosts, and also
// uses the metrics if there are any.
func (d *Driver) deliveries(ctx context.Context, p local.Process, metrics map[string]float64) (*uint32, error) {
	relays := &d.processes.Of(p).relays
	ports, err := control.RelayPorts(ctx, d.local.API(p))
	if err == nil {
		relays.Store(&ports)
	}
	n := 0
	if ports := relays.Load(); ports != nil { // the last list is good enough while the database is lost
		if n, err = sockets.Outgoing(p.PID, append([]uint16{25}, *ports...)); err != nil {
			err = fmt.Errorf("the agent cannot see the connections of Stalwart's process: %w", err)
		}
	}
	gauge, measured := metrics[deliveries]
	if err != nil && !measured {
		return nil, diagnosis.Errorf("%w; fix: correct that, or enable Stalwart's Prometheus metrics without a password", err)
	}
	return count(max(float64(n), gauge)), nil
}

// WarnStopCut means that a process was ended before its deliveries or background tasks were done.
const WarnStopCut = "STALWART_STOP_CUT"

// cutShownFor is how long that warning is reported. Its event stays.
const cutShownFor = time.Hour

// leftOver is what a process that should end is still busy with.
type leftOver struct {
	// busy is true for a client's connection, and if a count is unknown.
	busy                               bool
	deliveries, indexing, housekeeping uint32
}

// limit returns how long a stop waits for it. Indexing gets little time, because its tasks are
// short: those that stay wait for another node.
func (l leftOver) limit() time.Duration {
	switch {
	case l.deliveries > 0 || l.housekeeping > 0:
		return deliverWithin
	case l.busy || l.indexing > 0:
		return settleWithin
	}
	return 0
}

// risk returns what follows from a stop now, or "".
func (l leftOver) risk() string {
	var all []string
	if l.deliveries > 0 {
		all = append(all, "it cut "+english.Count(l.deliveries, "outgoing connection")+", whose mail is sent again after 10 minutes and may arrive twice")
	}
	if l.housekeeping > 0 {
		all = append(all, "it may have cut a task of housekeeping, which runs again within an hour")
	}
	return strings.Join(all, "; ")
}

// settle takes the tasks from a process. It then waits, for a limited time, until the process has no
// SMTP or HTTP connection, delivery or background task. When Stalwart shuts down, it refuses the
// messages that it is still receiving.
func (d *Driver) settle(ctx context.Context, p local.Process) error {
	d.control.DropTasks(ctx, p)
	for tries, began := 0, time.Now(); p.PID == 0 || p.Alive(); tries++ {
		left := d.leftOver(ctx, p)
		if time.Since(began) >= min(left.limit(), cmp.Or(d.longestStop, deliverWithin)) {
			if risk := left.risk(); risk != "" && ctx.Err() == nil {
				d.cut.Store(&v1.Notice{Code: WarnStopCut, HappenTime: timestamppb.Now(),
					Text: fmt.Sprintf("Stalwart was stopped after a wait of %s: %s", deliverWithin, risk)})
			}
			break
		}
		if !pause.For(ctx, pause.Doubled(50*time.Millisecond, 500*time.Millisecond, tries)) {
			break
		}
	}
	return ctx.Err()
}

func (d *Driver) leftOver(ctx context.Context, p local.Process) (l leftOver) {
	ctx, cancel := context.WithTimeout(ctx, local.ObserveWithin)
	defer cancel()
	var endpoints []*v1.Endpoint
	for _, s := range d.local.Spec.Services {
		if p := local.Protocols[s.GetName()]; p == "smtp" || p == "lmtp" || p == "http" {
			endpoints = append(endpoints, s.GetEndpoints()...)
		}
	}
	a := d.local.API(p)
	open, err := sockets.At(sockets.Established, endpoints)
	n, unknown := d.deliveries(ctx, p, a.Gauges(ctx))
	if l.busy = len(open) > 0 && sockets.Held(p.PID, open) || errors.Join(err, unknown) != nil; n != nil {
		l.deliveries = *n
	}
	l.indexing, l.housekeeping, err = d.control.RunningTasks(ctx, p)
	l.busy = l.busy || err != nil
	return l
}

// addCut adds the warning about a recent stop that cut work.
func (d *Driver) addCut(o *daemon.Observation) {
	if n := d.cut.Load(); n != nil && time.Since(n.GetHappenTime().AsTime()) < cutShownFor {
		o.Notices = append(o.Notices, daemon.Notice{Notice: n})
	}
}
