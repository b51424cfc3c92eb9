package dns

import (
	"context"
	"net/netip"
	"slices"
	"time"

	miekg "github.com/miekg/dns"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

const (
	// recordsAtOnce records fit into one message, even with the longest names and values.
	recordsAtOnce = 100
	// A NOTIFY without an answer is repeated, at first after notifyWait.
	notifyWait    = time.Second
	longestNotify = 30 * time.Second
)

// transfer answers AXFR and IXFR with the whole zone.
func (s *Server) transfer(w miekg.ResponseWriter, query *miekg.Msg, p *prepared) {
	q, reply, records := query.Question[0], newReply(query), p.all
	switch why := s.whyNoTransfer(w, query); {
	case why != "":
		s.warn(w, "zone transfer refused", why)
		reply.Rcode = miekg.RcodeRefused
	case miekg.CanonicalName(q.Name) != p.Zone.Origin:
		reply.Rcode = miekg.RcodeNotAuth
	case q.Qtype == miekg.TypeAXFR && overUDP(w):
		reply.Rcode = miekg.RcodeFormatError
	case q.Qtype == miekg.TypeIXFR && (overUDP(w) || hasAlready(query, p.Zone.Serial)):
		// The SOA alone means "nothing newer here", or over UDP "ask over TCP": RFC 1995.
		records = records[:1]
	}
	if reply.Rcode != miekg.RcodeSuccess {
		s.send(w, query, reply)
		return
	}
	for part := range slices.Chunk(records, recordsAtOnce) {
		reply := newReply(query)
		reply.Authoritative, reply.Answer = true, part
		if !s.send(w, query, reply) {
			return
		}
		w.TsigTimersOnly(true)
	}
}

// whyNoTransfer returns why the sender may not transfer the zone, or "". The caller has refused
// a wrong signature.
func (s *Server) whyNoTransfer(w miekg.ResponseWriter, query *miekg.Msg) string {
	from, _ := netip.ParseAddrPort(w.RemoteAddr().String()) // no network contains the zero address
	switch {
	case s.key == nil && len(s.allow) == 0:
		return "the member has neither --dns-tsig-key nor --dns-allow-transfer"
	case len(s.allow) > 0 && !slices.ContainsFunc(s.allow, func(n netip.Prefix) bool { return n.Contains(from.Addr().Unmap().WithZone("")) }):
		return "its address is not in --dns-allow-transfer"
	case s.key != nil && query.IsTsig() == nil:
		return "it is not signed with the key of --dns-tsig-key"
	}
	return ""
}

// hasAlready reports whether the sender of an IXFR has this serial or a later one (RFC 1982). So a
// member that lags never replaces a newer zone.
func hasAlready(query *miekg.Msg, serial uint32) bool {
	return slices.ContainsFunc(query.Ns, func(r miekg.RR) bool {
		soa, is := r.(*miekg.SOA)
		return is && soa.Serial-serial < 1<<31
	})
}

// keepNotified tells a secondary of each new zone, until ctx ends. Every member does so, because
// there may be no leader, and Knot and NSD ask the member that told them.
func (s *Server) keepNotified(ctx context.Context, secondary *target) {
	for wait, epoch := notifyWait, uint64(0); ctx.Err() == nil; {
		p := s.current.Load()
		if p.Epoch != epoch {
			epoch = p.Epoch
			s.awaitReports(ctx)
			continue
		}
		var again <-chan time.Time
		if err := s.tell(ctx, secondary, p); err == nil {
			wait = notifyWait
		} else if ctx.Err() == nil {
			if wait > notifyWait && s.warnings.Allow(secondary.String(), time.Now()) {
				s.log.Warn("a secondary does not accept NOTIFY, so it learns of changes late", "secondary", secondary.String(), "error", err)
			}
			again, wait = time.After(wait), min(2*wait, longestNotify)
		}
		select {
		case <-ctx.Done():
		case <-p.replaced:
		case <-again:
		}
	}
}

// awaitReports waits until the agents have said what they serve after a restore. Until then, the
// zone that a secondary has is better than the one of the snapshot.
func (s *Server) awaitReports(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, longestNotify)
	defer cancel()
	for state := range s.machine.States(ctx) {
		if slices.ContainsFunc(state.Nodes(), func(n *v1.Node) bool { return n.GetUnconfirmed() && node.Live(n) }) {
			continue
		}
		for p := s.current.Load(); p.olderThan(state) && ctx.Err() == nil; p = s.current.Load() {
			channel.Wait(ctx, p.replaced)
		}
		return
	}
}

// tell sends one NOTIFY, if there is a zone.
func (s *Server) tell(ctx context.Context, secondary *target, p *prepared) error {
	if p.Zone == nil {
		return nil
	}
	message := new(miekg.Msg).SetNotify(p.Zone.Origin)
	message.Answer = []miekg.RR{p.soa}
	if s.key != nil {
		s.key.sign(message)
	}
	_, err := s.exchange(ctx, secondary.AddrPort, message)
	secondary.notified.Store(err == nil)
	return err
}
