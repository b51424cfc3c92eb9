package measure

import (
	"math"
	"net/netip"
	"testing"
	"time"

	"roster/agent/daemon/sockets"
)

var server = netip.MustParseAddrPort("192.0.2.1:25")

// stream is a series of brief connections from one address, or from a new one each time.
type stream struct {
	every    time.Duration
	bytes    uint64
	segments uint32
	many     bool
}

// rateOf returns the rate after a minute.
func rateOf(streams ...stream) float64 {
	p, began, serial := newPort(), time.Unix(1000, 0), uint64(0)
	for passed := time.Duration(0); passed <= time.Minute; passed += 10 * time.Millisecond {
		now := began.Add(passed)
		for _, s := range streams {
			if serial++; passed%s.every == 0 {
				from := [4]byte{10, 0, 0, 1}
				if s.many {
					from[1], from[2] = byte(serial>>8), byte(serial)
				}
				p.see(sockets.Visit{Client: netip.AddrPortFrom(netip.AddrFrom4(from), 1), Server: server, Serial: serial, Ended: true, Bytes: s.bytes, Segments: s.segments}, now)
			}
		}
		if passed%Interval == 0 {
			p.count(now, now)
		}
	}
	return float64(p.last.byAddress[server].arrived) / p.last.period.Seconds()
}

func TestHealthChecksAreLeftOutAndClientsAreNot(t *testing.T) {
	const ms = time.Millisecond
	helo, mail := stream{every: 2000 * ms, bytes: 23, segments: 2}, stream{every: 1000 * ms, bytes: 900, segments: 6}
	for name, c := range map[string]struct {
		streams []stream
		want    float64
	}{
		"a check with HELO":                       {[]stream{helo}, 0},
		"two backends":                            {[]stream{helo, helo}, 0},
		"a fast silent check":                     {[]stream{{every: 200 * ms}}, 0},
		"a fast check with a header":              {[]stream{{every: 200 * ms, bytes: 16, segments: 1}}, 0},
		"a check with TLS":                        {[]stream{{every: 1000 * ms, bytes: 1700, segments: 3}}, 0},
		"few clients beside a check":              {[]stream{helo, mail}, 1},
		"equal requests beside a check":           {[]stream{{every: 2000 * ms, bytes: 16, segments: 1}, {every: 1000 * ms, bytes: 420, segments: 2}}, 1},
		"equal requests beside a check with HTTP": {[]stream{{every: 2000 * ms, bytes: 90, segments: 1}, {every: 2000 * ms, bytes: 250, segments: 1}}, 0.5},
		"equal requests without a check":          {[]stream{{every: 1000 * ms, bytes: 250, segments: 1}}, 1},
		"equal clients":                           {[]stream{helo, {every: 200 * ms, bytes: 30, segments: 2}}, 5},
		"clients that say nothing":                {[]stream{{every: 200 * ms, bytes: 1}}, 5},
		"a flood of resets":                       {[]stream{{every: 20 * ms}}, 50},
		"a member's test of the port":             {[]stream{{every: 55 * time.Second, bytes: 1, many: true}}, 0},
		"many silent hosts":                       {[]stream{{every: 1000 * ms, bytes: 1, many: true}}, 1},
		"many hosts":                              {[]stream{{every: 1000 * ms, bytes: 23, segments: 2, many: true}}, 1},
	} {
		if got := rateOf(c.streams...); math.Abs(got-c.want) > c.want/20 {
			t.Errorf("%s: %v a second, want %v", name, got, c.want)
		}
	}
}

func TestASessionArrivesOnceAndOlderOnesNever(t *testing.T) {
	p, now := newPort(), time.Unix(1000, 0)
	visit := func(serial uint64, ended bool) sockets.Visit {
		return sockets.Visit{Server: server, Serial: serial, Ended: ended, Bytes: serial * 100, Segments: 9}
	}
	look := func(want addressCount, open ...uint64) {
		t.Helper()
		now = now.Add(Interval)
		for _, serial := range open {
			p.see(visit(serial, false), now)
		}
		p.count(now, now.Add(briefFor))
		if got := p.last.byAddress[server]; got.open != want.open || got.arrived != want.arrived {
			t.Errorf("with %v: %+v, want %+v", open, got, want)
		}
	}
	look(addressCount{open: 2}, 1, 2)
	look(addressCount{open: 3, arrived: 1}, 1, 2, 3)
	p.see(visit(3, true), now.Add(time.Second))
	look(addressCount{open: 2, arrived: 1}, 1, 2)
	look(addressCount{open: 1}, 1) // 2 is half closed
	p.see(visit(2, true), now.Add(time.Second))
	look(addressCount{open: 1}, 1)
	if len(p.visits) != 1 || len(p.arrivals) != 0 {
		t.Errorf("it keeps %d visits and %d arrivals", len(p.visits), len(p.arrivals))
	}
}

func TestOnlyASessionWithSeveralMessagesIsTheNewestClient(t *testing.T) {
	p, now := newPort(), time.Unix(1000, 0)
	p.count(now, now)
	worked, greeted := now.Add(time.Second), now.Add(2*time.Second)
	p.see(sockets.Visit{Server: server, Serial: 1, Ended: true, Bytes: 90, Segments: 4}, worked)
	p.see(sockets.Visit{Server: server, Serial: 2, Ended: true, Bytes: 23, Segments: 2}, greeted)
	p.count(now.Add(Interval), now.Add(Interval))
	if got := p.last.byAddress[server]; got.arrived != 2 || !got.newest.Equal(worked) {
		t.Errorf("%+v", got)
	}
}
