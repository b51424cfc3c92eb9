package measure

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/daemon/sockets"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// host watches the connections of this host for all Clients of the process. `roster dev` runs many
// agents in one process, and each would otherwise receive the connections of all.
var host struct {
	// starting protects users, ends, named and stop. It is also held while ports is changed.
	starting sync.Mutex
	users    int
	ends     *sockets.Ends
	stop     func()
	// named has the addresses of all endpoints.
	named map[netip.Addr]bool
	// blind is true if connections that end are no longer seen.
	blind atomic.Bool

	sync.Mutex
	ports map[uint16]*port
	// shown has the sockets of the last look. It is zero before the first one, and after an error.
	shown sockets.Sessions
	// crowded is true if shown is long, and covers all ports.
	crowded bool
}

// Clients counts the sessions and the new connections at some ports. It leaves out this process's
// probes, and the health checks of load balancers. It is safe for concurrent use.
type Clients struct{ ports []uint16 }

// WatchClients begins to count at the ports of a daemon with endpoints. The caller must call Close.
func WatchClients(ports []uint32, endpoints []*v1.Endpoint) (*Clients, error) {
	host.starting.Lock()
	defer host.starting.Unlock()
	if host.users == 0 {
		var err error
		if host.ends, err = sockets.WatchEnds(); err != nil {
			return nil, err
		}
		host.ports, host.named = make(map[uint16]*port), make(map[netip.Addr]bool)
		host.blind.Store(false)
	}
	c := &Clients{}
	host.Lock()
	for _, number := range ports {
		n := uint16(number)
		if host.ports[n] == nil {
			host.ports[n], host.crowded = newPort(), false
		}
		host.ports[n].users++
		c.ports = append(c.ports, n)
	}
	host.Unlock()
	for _, e := range endpoints {
		for _, ip := range sockets.Addresses(e.GetHost()) {
			host.named[ip] = true
		}
	}
	host.ends.OnlyAt(slices.Collect(maps.Keys(host.ports)), slices.Collect(maps.Keys(host.named)))
	if host.users++; host.users == 1 {
		ends := host.ends
		ctx, cancel := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { receiveEnds(ends) })
		running.Go(func() { lookRegularly(ctx) })
		host.stop = func() { cancel(); _ = ends.Close(); running.Wait() }
	}
	return c, nil
}

// Close ends the counting.
func (c *Clients) Close() {
	host.starting.Lock()
	defer host.starting.Unlock()
	host.Lock()
	for _, n := range c.ports {
		if host.ports[n].users--; host.ports[n].users == 0 {
			delete(host.ports, n)
		}
	}
	host.Unlock()
	if host.users--; host.users == 0 {
		host.stop()
	}
}

func receiveEnds(ends *sockets.Ends) {
	for {
		visits, err := ends.Next()
		if err != nil {
			host.blind.Store(true) // usually, it was closed
			return
		}
		host.Lock()
		for _, v := range visits {
			if p := host.ports[v.Server.Port()]; p != nil {
				p.see(v, time.Now())
			}
		}
		host.Unlock()
	}
}

// lookRegularly finds the connections that stay open.
func lookRegularly(ctx context.Context) {
	for ok := true; ok; ok = pause.For(ctx, Interval-briefFor) {
		now := time.Now()
		host.Lock()
		ports := slice.Map(slices.Collect(maps.Keys(host.ports)), func(n uint16) uint32 { return uint32(n) })
		host.Unlock()
		shown, err := sockets.ReadSessionsAt(ports)
		visits := shown.Visits()
		if err != nil && len(visits) == 0 {
			shown = sockets.Sessions{}
		}
		host.Lock()
		for _, v := range visits {
			if p := host.ports[v.Server.Port()]; p != nil {
				p.see(v, now)
			}
		}
		host.Unlock()
		pause.For(ctx, briefFor) // a health check that was just seen ends in this time
		host.Lock()
		for n, p := range host.ports {
			if slices.Contains(ports, uint32(n)) { // a newer port was not looked at
				p.count(now, time.Now())
			}
		}
		host.shown, host.crowded = shown, err == nil && len(visits) >= crowd && len(ports) == len(host.ports)
		host.Unlock()
	}
}

// crowd is the number of connections from which a second list is worth saving.
const crowd = 1000

// Crowd returns the connections of the last look, and whether they are many and include the ports of c.
func (c *Clients) Crowd() (sockets.Sessions, bool) {
	host.Lock()
	defer host.Unlock()
	return host.shown, c != nil && host.crowded
}

// Count is the load at some endpoints. A value is nil if it is unknown.
type Count struct {
	Sessions *float64
	// Connections are the new ones in a second, as the mean of about 10 s.
	Connections *float64
	// Newest is when the last of these ended that has sent several messages, or zero.
	Newest time.Time
}

// At returns the newest count at endpoints with the watched ports. Nothing is known if the host
// does not show one of them, because another machine translates its address.
func (c *Clients) At(endpoints []*v1.Endpoint) Count {
	host.Lock()
	shown, counts := host.shown, make(map[uint16]*portCount)
	for _, n := range c.ports {
		if p := host.ports[n]; p != nil {
			counts[n] = p.last
		}
	}
	host.Unlock()
	sum, dialed := Count{Sessions: new(float64), Connections: new(float64)}, sockets.Dialed(endpoints)
	for _, e := range endpoints {
		if counts[uint16(e.GetPort())] == nil || !shown.Shows(e) {
			return Count{}
		}
	}
	for _, e := range endpoints {
		n := uint16(e.GetPort())
		count := counts[n]
		if delete(counts, n); count == nil {
			continue // an earlier endpoint has the same port
		}
		if count.period == 0 || host.blind.Load() {
			sum.Connections = nil
		}
		for address, at := range count.byAddress {
			if !dialed(address) {
				continue
			}
			if at.newest.After(sum.Newest) {
				sum.Newest = at.newest
			}
			if *sum.Sessions += float64(at.open); sum.Connections != nil {
				*sum.Connections += float64(at.arrived) / count.period.Seconds()
			}
		}
	}
	return sum
}
