package portwatch

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

// answer is what a port does with a connection.
type answer int

const (
	unclear answer = iota
	accepts
	// refuses means that the host reset the connection.
	refuses
)

// answerWithin limits a connection attempt, and the lookup of a name.
const answerWithin = time.Second

// knock connects to a port and closes the connection at once. It sends nothing and does not
// linger, because mail servers ban addresses for unknown commands and for silent sessions.
func knock(ctx context.Context, to netip.AddrPort) answer {
	level, option := unix.IPPROTO_IP, unix.IP_RECVERR
	if to.Addr().Is6() {
		level, option = unix.IPPROTO_IPV6, unix.IPV6_RECVERR
	}
	// A firewall's ICMP message also gives "connection refused". It stays in the socket's queue
	// of errors, which a copy of the socket can read after the attempt.
	kept := -1
	dialer := net.Dialer{Timeout: answerWithin, Control: func(_, _ string, raw syscall.RawConn) error {
		var failed error
		err := raw.Control(func(fd uintptr) {
			if failed = unix.SetsockoptInt(int(fd), level, option, 1); failed == nil && kept < 0 {
				kept, failed = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
			}
		})
		return errors.Join(err, failed)
	}}
	c, err := dialer.DialContext(ctx, "tcp", to.String())
	if kept >= 0 {
		defer func() { _ = unix.Close(kept) }()
	}
	if err == nil {
		_ = c.Close()
		return accepts
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		if _, _, _, _, err := unix.Recvmsg(kept, make([]byte, 1), nil, unix.MSG_ERRQUEUE|unix.MSG_DONTWAIT); errors.Is(err, unix.EAGAIN) {
			return refuses
		}
	}
	return unclear
}

// knockWith returns a knock for a simulated network, which has no ICMP.
func knockWith(dial func(context.Context, string) (net.Conn, error)) func(context.Context, netip.AddrPort) answer {
	return func(ctx context.Context, to netip.AddrPort) answer {
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		switch c, err := dial(ctx, to.String()); {
		case err == nil:
			_ = c.Close()
			return accepts
		case errors.Is(err, syscall.ECONNREFUSED):
			return refuses
		}
		return unclear
	}
}

// ownPort returns the first endpoint at the address from which the agent connects. So an agent
// cannot make members connect to another host. Only an agent on loopback may name any loopback address.
func ownPort(ctx context.Context, endpoints []*v1.Endpoint, agent netip.Addr) (netip.AddrPort, bool) {
	for _, e := range endpoints {
		ip, err := netip.ParseAddr(e.GetHost())
		if ip = ip.Unmap(); err != nil && !agent.IsLoopback() && resolvesTo(ctx, e.GetHost(), agent) {
			ip = agent
		}
		if ip == agent || ip.IsLoopback() && agent.IsLoopback() {
			at, err := netip.ParseAddrPort(net.JoinHostPort(ip.String(), strconv.FormatUint(uint64(e.GetPort()), 10)))
			return at, err == nil
		}
	}
	return netip.AddrPort{}, false
}

func resolvesTo(ctx context.Context, name string, ip netip.Addr) bool {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", name) // without an answer, the port is not tested
	return slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap() == ip })
}
