package measure

import (
	"maps"
	"net/netip"
	"time"
)

// A balancer's health check comes from the same address as its clients, so it is known by its
// pattern: a brief connection that sends the same few bytes again and again, at a slow pace.
// Requests of HTTP clients can look the same, but are larger than the balancer's check.
const (
	// checkSegments is the number of messages in the longest check: a PROXY header, HELO and QUIT.
	checkSegments = 3
	// smallCheck is the size of the largest usual check without TLS: a PROXY header and a bare
	// HTTP request. A client's request with a login is larger.
	smallCheck = 128
	// checkNeighbours is how many equal checks may come within a second before and after one. That
	// allows two in a second. Clients that come faster all count.
	checkNeighbours = 3
	// silentNeighbours replaces it for connections that hardly any client makes. That allows ten in
	// a second.
	silentNeighbours = 20
	// rareSilent is how many single connections without data are left out of a mean. Members make
	// one when a service starts, and then each hour. More of them come from clients.
	rareSilent = 2
	// localHeader is the size of the PROXY header of version 2 that only checks send.
	localHeader = 16
	// checkRepeats is the longest time between two checks.
	checkRepeats = time.Minute
	// maxPatterns bounds the memory for a port that many hosts scan.
	maxPatterns = 10_000
)

// pattern is what the checks of one balancer have in common.
type pattern struct {
	route
	bytes uint64
}

type route struct {
	client netip.Addr
	server netip.AddrPort
}

// checks remembers when patterns were seen first and last.
type checks struct{ seen map[pattern]span }

type span struct{ first, last time.Time }

// repeats reports whether the pattern has come again.
func (s span) repeats() bool { return !s.last.Equal(s.first) }

// among returns the health checks among visits, which are sorted by their first time.
func (c *checks) among(visits []*visit, now time.Time) map[*visit]bool {
	equal := make(map[pattern][]*visit)
	for _, v := range visits {
		if v.brief && v.Segments <= checkSegments {
			key := pattern{route{v.Client.Addr(), v.Server}, v.Bytes}
			equal[key] = append(equal[key], v)
		}
	}
	spans := c.remember(equal, now)
	hasSmallCheck := make(map[route]bool)
	for key, s := range c.seen {
		if key.bytes <= smallCheck && s.repeats() {
			hasSmallCheck[key.route] = true
		}
	}
	found := make(map[*visit]bool)
	var silent []*visit
	for key, all := range equal {
		switch v := all[0]; {
		case v.isRequest(hasSmallCheck[key.route]):
		case spans[key].repeats():
			markSlowPace(all, found)
		case v.Segments == 0 && v.Serial != 0: // the data of a forwarded one is unknown
			silent = append(silent, v)
		}
	}
	for _, v := range silent {
		found[v] = len(silent) <= rareSilent
	}
	return found
}

// remember adds visits to c.seen, as far as it has room. It returns the spans of all their patterns.
func (c *checks) remember(equal map[pattern][]*visit, now time.Time) map[pattern]span {
	if c.seen == nil {
		c.seen = make(map[pattern]span)
	}
	maps.DeleteFunc(c.seen, func(_ pattern, s span) bool { return now.Sub(s.last) > checkRepeats })
	spans := make(map[pattern]span, len(equal))
	for key, all := range equal {
		s, known := c.seen[key]
		if !known {
			s.first = all[0].first
		}
		s.last = all[len(all)-1].first
		if spans[key] = s; known || len(c.seen) < maxPatterns {
			c.seen[key] = s
		}
	}
	return spans
}

// isRequest reports whether a visit is too large for a check. Only a check with TLS is large, and
// it has several messages. A balancer that is known to send small checks sends no such one.
func (v *visit) isRequest(hasSmallCheck bool) bool {
	return v.Bytes > smallCheck && (v.Segments == 1 || hasSmallCheck)
}

// markSlowPace notes in found which of some equal visits came no faster than health checks do.
func markSlowPace(all []*visit, found map[*visit]bool) {
	from, to := 0, 0
	for _, v := range all {
		for all[from].first.Before(v.first.Add(-time.Second)) {
			from++
		}
		for to < len(all) && all[to].first.Before(v.first.Add(time.Second)) {
			to++
		}
		found[v] = to-from-1 <= v.mostNeighbours()
	}
}

// mostNeighbours returns how many equal visits may be near one that is a health check.
func (v *visit) mostNeighbours() int {
	switch {
	case v.Serial == 0: // it was forwarded, so it has the time of a look, like all since the last one
		return 2 * int(Interval/time.Second)
	case v.Bytes == 0, v.Bytes == localHeader && v.Segments == 1: // an orderly end would count as a byte
		return silentNeighbours
	}
	return checkNeighbours
}
