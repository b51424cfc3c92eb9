package dns

import (
	"errors"
	"fmt"
	"net"
	"time"

	miekg "github.com/miekg/dns"

	"roster/internal/slice"
	"roster/server/trust/accept"
)

// udpSize is the largest answer over UDP. It needs no fragments on usual networks.
const udpSize = 1232

// answer answers one message.
func (s *Server) answer(w miekg.ResponseWriter, query *miekg.Msg) {
	p, reply := s.current.Load(), newReply(query)
	if len(query.Question) != 1 { // the header can promise a question that does not follow
		s.send(w, query, reply.SetRcode(query, miekg.RcodeFormatError))
		return
	}
	q := query.Question[0]
	options := len(slice.Filter(query.Extra, func(r miekg.RR) bool { return r.Header().Rrtype == miekg.TypeOPT }))
	switch {
	case query.IsTsig() != nil && w.TsigStatus() != nil:
		s.refuseSignature(w, query, reply)
		return
	case query.Opcode != miekg.OpcodeQuery:
		reply.Rcode = miekg.RcodeNotImplemented
	case options > 1:
		reply.Rcode = miekg.RcodeFormatError
	case options == 1 && query.IsEdns0().Version() != 0:
		reply.Rcode = miekg.RcodeBadVers
	case p.Epoch == 0: // the member has not read any state yet
		reply.Rcode = miekg.RcodeServerFailure
	case p.Zone == nil, q.Qclass != miekg.ClassINET, !miekg.IsSubDomain(p.Zone.Origin, q.Name):
		reply.Rcode = miekg.RcodeRefused
	case q.Qtype == miekg.TypeAXFR, q.Qtype == miekg.TypeIXFR:
		s.transfer(w, query, p)
		return
	default:
		p.lookup(reply, q, s.turn.Add(1))
	}
	s.send(w, query, reply)
}

func newReply(query *miekg.Msg) *miekg.Msg {
	reply := new(miekg.Msg).SetReply(query)
	reply.Compress = true
	if edns := query.IsEdns0(); edns != nil {
		reply.SetEdns0(udpSize, edns.Do())
	}
	return reply
}

func overUDP(w miekg.ResponseWriter) bool {
	_, is := w.RemoteAddr().(*net.UDPAddr)
	return is
}

// send writes a reply, signed if the query was. It reports whether it could.
func (s *Server) send(w miekg.ResponseWriter, query, reply *miekg.Msg) bool {
	signed := query.IsTsig() != nil && w.TsigStatus() == nil
	if overUDP(w) {
		room := miekg.MinMsgSize
		if edns := query.IsEdns0(); edns != nil {
			room = min(max(room, int(edns.UDPSize())), udpSize)
		}
		if signed {
			room -= miekg.Len(query.IsTsig())
		}
		// A client that does not ask again over TCP still gets some addresses.
		for reply.Len() > room && len(reply.Answer)+len(reply.Ns) > 0 {
			reply.Answer, reply.Ns, reply.Truncated = reply.Answer[:len(reply.Answer)*3/4], nil, true
		}
	}
	if signed {
		s.key.sign(reply)
	}
	err := w.WriteMsg(reply)
	if err != nil {
		_ = w.Close() // a part of a message may have been written
	}
	return err == nil
}

// refuseSignature tells the sender what is wrong with its signature, as RFC 8945 says.
func (s *Server) refuseSignature(w miekg.ResponseWriter, query, reply *miekg.Msg) {
	theirs := query.IsTsig()
	reply.Rcode = miekg.RcodeNotAuth
	ours := reply.SetTsig(theirs.Hdr.Name, theirs.Algorithm, fudge, int64(theirs.TimeSigned)).IsTsig()
	why := "its secret differs from the one of --dns-tsig-key"
	switch err := w.TsigStatus(); {
	case errors.Is(err, miekg.ErrSecret):
		ours.Error, why = miekg.RcodeBadKey, "--dns-tsig-key has no key with its name and algorithm"
	case errors.Is(err, miekg.ErrTime):
		ours.Error, why = miekg.RcodeBadTime, "the clocks of both hosts differ too much"
		ours.OtherLen, ours.OtherData = 6, fmt.Sprintf("%012x", time.Now().Unix())
	default:
		ours.Error = miekg.RcodeBadSig
	}
	s.warn(w, "signed DNS query refused", why)
	if err := w.WriteMsg(reply); err != nil {
		_ = w.Close() // a part of a message may have been written
	}
}

// warn logs a refusal. Its limit is not by sender, because senders over UDP can be forged.
func (s *Server) warn(w miekg.ResponseWriter, message, why string) {
	if s.warnings.Allow(why, time.Now()) {
		s.log.Warn(message, "from", accept.Source(w.RemoteAddr()), "why", why)
	}
}
