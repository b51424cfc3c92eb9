package measure

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/daemon/sockets"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// host watches the connections of this host for all Clients of the process. `roster dev` runs many
// agents in one process, and each would otherwise receive the connections of all.
var host struct {
	// starting protects users, ends and stop. It is also held while ports is changed.
	starting sync.Mutex
	users    int
	ends     *sockets.Ends
	stop     func()
	// blind is true if connections that end are no longer seen.
	blind atomic.Bool

	sync.Mutex
	ports map[uint16]*port
	// shown has the sockets of the last look. It is zero before the first one, and after an error.
	shown sockets.Sessions
}

// Clients counts the sessions and the new connections at some ports. It leaves out this process's
// probes, and the health checks of load balancers. It is safe for concurrent use.
type Clients struct{ ports []uint16 }

// WatchClients begins to count at ports. The caller must call Close.
func WatchClients(ports []uint32) (*Clients, error) {
	host.starting.Lock()
	defer host.starting.Unlock()
	if host.users == 0 {
		var err error
		if host.ends, err = sockets.WatchEnds(); err != nil {
			return nil, err
		}
		host.ports = make(map[uint16]*port)
		host.blind.Store(false)
	}
	c := &Clients{}
	host.Lock()
	for _, number := range ports {
		n := uint16(number)
		if host.ports[n] == nil {
			host.ports[n] = newPort()
		}
		host.ports[n].users++
		c.ports = append(c.ports, n)
	}
	host.Unlock()
	host.ends.Only(slices.Collect(maps.Keys(host.ports)))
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
		shown, err := sockets.ReadSessions()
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
		for _, p := range host.ports {
			p.count(now, time.Now())
		}
		host.shown = shown
		host.Unlock()
	}
}

// Count is the load at some endpoints. A value is nil if it is unknown.
type Count struct {
	Sessions *float64
	// Connections are the new ones in a second, as the mean of about 10 s.
	Connections *float64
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
	sum, dialed := Count{new(float64), new(float64)}, sockets.Dialed(endpoints)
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
			if *sum.Sessions += float64(at.open); sum.Connections != nil {
				*sum.Connections += float64(at.arrived) / count.period.Seconds()
			}
		}
	}
	return sum
}
