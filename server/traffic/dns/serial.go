package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	miekg "github.com/miekg/dns"

	"roster/internal/slice"
	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
)

// askEvery is the pause between two queries for a secondary's serial.
const askEvery = time.Second

var errNoZone = errors.New("it has not loaded the zone")

// target is an address of --dns-notify.
type target struct {
	netip.AddrPort
	// notified is true if it accepted the last NOTIFY.
	notified atomic.Bool
	// report is never nil.
	report atomic.Pointer[peerv1.Secondary]
}

func newTarget(address netip.AddrPort) *target {
	t := &target{AddrPort: address}
	t.report.Store(&peerv1.Secondary{Address: address.String()})
	return t
}

// Report returns what the secondaries last answered. s is nil on a member without a DNS port.
func (s *Server) Report() []*peerv1.Secondary {
	if s == nil || s.current.Load().Zone == nil {
		return nil
	}
	return slice.Map(s.targets, func(t *target) *peerv1.Secondary { return t.report.Load() })
}

// keepAsking asks a secondary for its serial, until ctx ends.
func (s *Server) keepAsking(ctx context.Context, t *target) {
	for pause.For(ctx, askEvery) {
		z := s.current.Load().Zone
		if z == nil {
			continue
		}
		serial, err := s.askSerial(ctx, t.AddrPort, z.Origin)
		next := &peerv1.Secondary{Address: t.String(), Serial: &serial}
		if err != nil {
			next.Serial, next.Failure = t.report.Load().Serial, err.Error()
			next.NotifyOnly = next.Serial == nil && t.notified.Load() && !errors.Is(err, errNoZone)
		}
		t.report.Store(next)
	}
}

func (s *Server) askSerial(ctx context.Context, secondary netip.AddrPort, origin string) (uint32, error) {
	query := new(miekg.Msg).SetQuestion(origin, miekg.TypeSOA)
	query.RecursionDesired = false
	reply, err := s.exchange(ctx, secondary, query)
	if err != nil {
		return 0, err
	}
	for _, r := range reply.Answer {
		if soa, is := r.(*miekg.SOA); is && reply.Authoritative {
			return soa.Serial, nil
		}
	}
	return 0, errNoZone
}

// exchange sends one message to a secondary. An answer with an error code is an error.
func (s *Server) exchange(ctx context.Context, secondary netip.AddrPort, message *miekg.Msg) (*miekg.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, notifyWait)
	defer cancel()
	conn, err := s.dial(ctx, secondary)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // the answer has arrived, or is too late
	reply, _, err := (&miekg.Client{TsigProvider: s.key}).ExchangeWithConnContext(ctx, message, &miekg.Conn{Conn: conn})
	if network, is := errors.AsType[*net.OpError](err); is {
		return nil, network.Err // without the local port, which differs each time
	}
	switch {
	case err != nil, reply.Rcode == miekg.RcodeSuccess:
		return reply, err
	case reply.Rcode == miekg.RcodeServerFailure:
		return nil, errNoZone
	}
	return nil, fmt.Errorf("it answers %s", miekg.RcodeToString[reply.Rcode])
}

func (s *Server) dial(ctx context.Context, secondary netip.AddrPort) (net.Conn, error) {
	if s.udp == nil {
		return s.Dial(ctx, secondary.String())
	}
	var dialer net.Dialer
	// A secondary accepts NOTIFY only from the address that it transfers from.
	if own, is := s.udp.LocalAddr().(*net.UDPAddr); is && !own.IP.IsUnspecified() && (own.IP.To4() != nil) == secondary.Addr().Unmap().Is4() {
		dialer.LocalAddr = &net.UDPAddr{IP: own.IP, Zone: own.Zone}
	}
	return dialer.DialContext(ctx, "udp", secondary.String())
}
