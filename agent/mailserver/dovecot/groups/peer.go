package groups

import (
	"bufio"
	"context"
	"crypto/tls"
	"math"
	"net/netip"
	"regexp"
	"roster/agent/daemon/sockets"
	"roster/internal/diagnosis"
)

// protocols are in the order of their ports. The first four have logins.
var protocols = []struct{ name, service string }{
	{"imap", "imap-login"}, {"pop3", "pop3-login"}, {"sieve", "managesieve-login"},
	{"submission", "submission-login"}, {"lmtp", "lmtp"}, {"doveadm", "doveadm"},
}

// Positions in protocols. All ports but that of ManageSieve begin with TLS. With such a port,
// ManageSieve logins of 2.3 sometimes hang.
const sieve, lmtp, doveadm = 2, 4, 5

// quota is the position of a further port, which only quotaInclude opens. peerPorts counts all ports between nodes.
const quota, peerPorts = 6, 7

// parseAddress returns the first port of a host. It refuses names: Dovecot does not start if it
// cannot resolve that of a listener. It refuses zones, which may contain any character.
func parseAddress(address string) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(address)
	if err != nil || a.Addr().Zone() != "" || a.Addr().IsUnspecified() || a.Port() == 0 || int(a.Port())+len(protocols)-1 > math.MaxUint16 {
		return netip.AddrPort{}, diagnosis.Errorf("%.80q %w; fix: set peer_address, such as 10.0.0.11:7430, in the config of that node's agent", address, errAddress)
	}
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()), nil
}

var greeting = regexp.MustCompile(`^(\* OK|\+OK|220)`)

// Answers reports whether the Dovecot of another host greets this one before ctx ends.
func (s *Server) Answers(ctx context.Context, address string) bool {
	first, err := parseAddress(address)
	if err != nil {
		return false
	}
	// A protocol that is off refuses the connection at once. doveadm has no greeting.
	for i := range uint16(doveadm) {
		if i != sieve && greets(ctx, netip.AddrPortFrom(first.Addr(), first.Port()+i)) {
			return true
		}
	}
	return false
}

func greets(ctx context.Context, at netip.AddrPort) bool {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // nothing is sent
	conn, err := dialer.DialContext(ctx, "tcp", at.String())
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	line, _ := bufio.NewReader(conn).ReadSlice('\n')
	return greeting.Match(line)
}

// Disconnect resets the connections to another host. A client in IDLE would not notice that host's loss.
func (s *Server) Disconnect(address string) error {
	return sockets.DestroyOutgoing(func(to netip.AddrPort) bool { return IsPeerPort(address, to.String()) })
}

// IsPeerPort reports whether an address is one of the ports for nodes that begin at another.
func IsPeerPort(first, address string) bool {
	from, err := parseAddress(first)
	a, _ := netip.ParseAddrPort(address)
	return err == nil && a.Addr().Unmap() == from.Addr() && int(a.Port()-from.Port()) < peerPorts
}
