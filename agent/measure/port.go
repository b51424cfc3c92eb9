package measure

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
)

const (
	// briefFor is how soon after it was first seen a health check has ended.
	briefFor = 250 * time.Millisecond
	// periods is the number of intervals over which new connections are averaged.
	periods = 2
)

// port has the recent connections of one port.
type port struct {
	users  int
	visits map[visitID]*visit
	// arrivals are the visits that began after the oldest of ends, oldest first.
	arrivals []*visit
	// ends are the times of the last counts, oldest first.
	ends   []time.Time
	checks checks
	// last is nil before the first count. It is never changed.
	last *portCount
}

type visitID struct {
	client, server netip.AddrPort
	serial         uint64
}

type visit struct {
	sockets.Visit
	// first and last are when it was seen, open or at its end.
	first, last time.Time
	// period is the end of the first count that had it, or zero.
	period time.Time
	// brief is true if it had ended within a second after it was first seen.
	brief, probe bool
}

// mayHaveWorked is false for a client that has only greeted, and for a health check that was slow.
func (v *visit) mayHaveWorked() bool {
	isForwarded := v.Serial == 0 // its data is unknown
	return isForwarded || v.Segments >= checkSegments
}

// portCount has the clients of a port, by the address that they dialed.
type portCount struct {
	byAddress map[netip.AddrPort]addressCount
	// period is the time in which they arrived. It is 0 at the first count.
	period time.Duration
}

type addressCount struct {
	open, arrived int
	// newest is when the last of the arrivals ended that has sent several messages.
	newest time.Time
}

func newPort() *port { return &port{visits: make(map[visitID]*visit)} }

// see notes that a connection is open, or has ended.
func (p *port) see(seen sockets.Visit, now time.Time) {
	id := visitID{seen.Client, seen.Server, seen.Serial}
	switch v := p.visits[id]; {
	case v == nil:
		v = &visit{Visit: seen, first: now, last: now, brief: seen.Ended}
		p.visits[id], p.arrivals = v, append(p.arrivals, v)
	case !v.Ended || seen.Serial == 0: // the end may be known before a list that still has it
		v.Visit, v.last, v.brief = seen, now, seen.Ended && (v.brief || now.Sub(v.first) <= time.Second)
	}
}

// count ends a period. looked is the time at which see got all open connections.
func (p *port) count(looked, now time.Time) {
	p.ends = append(p.ends[max(0, len(p.ends)-periods):], now)
	for _, v := range p.arrivals {
		if v.period.IsZero() {
			v.period, v.probe = now, sockets.IsOwn(v.Client, v.Server)
		}
	}
	// The first count has all sessions that were open before, so it has no arrivals.
	p.arrivals = slices.DeleteFunc(p.arrivals, func(v *visit) bool { return v.probe || !v.period.After(p.ends[0]) })
	p.last = &portCount{make(map[netip.AddrPort]addressCount), now.Sub(p.ends[0])}
	isCheck := p.checks.among(p.arrivals, now)
	for _, v := range p.arrivals {
		if at := p.last.byAddress[v.Server]; !isCheck[v] {
			at.arrived++
			if v.mayHaveWorked() && v.last.After(at.newest) {
				at.newest = v.last
			}
			p.last.byAddress[v.Server] = at
		}
	}
	maps.DeleteFunc(p.visits, func(_ visitID, v *visit) bool {
		// A connection that has ended since the look was a session then, unless it was a check.
		open := !v.last.Before(looked) && (!v.Ended || v.Serial != 0 && !v.first.After(looked))
		if at := p.last.byAddress[v.Server]; open && !v.probe && !isCheck[v] {
			at.open++
			p.last.byAddress[v.Server] = at
		}
		// A connection that is closing is in no list, and its end may come much later.
		return v.last.Before(looked) && (v.Ended || now.Sub(v.last) > closesWithin)
	})
}

// closesWithin is how long a connection may be half closed without counting again at its end.
const closesWithin = 2 * time.Minute
