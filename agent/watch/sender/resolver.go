package sender

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	miekg "github.com/miekg/dns"
	"golang.org/x/sync/singleflight"

	"roster/internal/slice"
)

// Resolver has these methods of net.Resolver. A name may lack its last dot.
type Resolver interface {
	LookupTXT(ctx context.Context, name string) ([]string, error)
	LookupMX(ctx context.Context, name string) ([]*net.MX, error)
	LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error)
	LookupAddr(ctx context.Context, address string) ([]string, error)
}

var errNoAnswer = &net.DNSError{Err: "no answer", IsTemporary: true}

func unlessMissing(err error) error {
	if e, is := errors.AsType[*net.DNSError](err); is && e.IsNotFound {
		return nil
	}
	return err
}

// nameServers returns the host's resolvers. It skips systemd-resolved, which invents records for this host.
func nameServers(root string) []string {
	c, err := miekg.ClientConfigFromFile(root + "etc/resolv.conf")
	if err == nil && (slices.Contains(c.Servers, "127.0.0.53") || slices.Contains(c.Servers, "127.0.0.54")) {
		c, err = miekg.ClientConfigFromFile(root + "run/systemd/resolve/resolv.conf")
	}
	if err != nil {
		return nil
	}
	return slice.Map(c.Servers, func(host string) string { return net.JoinHostPort(host, c.Port) })
}

// resolver asks only DNS. net.Resolver also reads /etc/hosts, which receivers do not see.
type resolver struct {
	servers []string
	// answered is the index of the server that answered last.
	answered atomic.Int64
	asking   singleflight.Group
}

func (r *resolver) exchange(ctx context.Context, name string, kind uint16) ([]miekg.RR, error) {
	if _, valid := miekg.IsDomainName(name); !valid {
		return nil, nil
	}
	query := new(miekg.Msg).SetQuestion(miekg.Fqdn(name), kind).SetEdns0(1232, false)
	for try, from := 0, int(r.answered.Load()); try < 2*len(r.servers) && ctx.Err() == nil; try++ {
		at := (from + try) % len(r.servers)
		reply, err := miekg.ExchangeContext(ctx, query, r.servers[at])
		if reply != nil && reply.Truncated {
			reply, _, err = (&miekg.Client{Net: "tcp"}).ExchangeContext(ctx, query, r.servers[at])
		}
		if err == nil && (reply.RecursionAvailable || reply.Authoritative) && (reply.Rcode == miekg.RcodeSuccess || reply.Rcode == miekg.RcodeNameError) {
			r.answered.Store(int64(at))
			return reply.Answer, nil
		}
	}
	return nil, errNoAnswer
}

func lookup[R miekg.RR, V any](ctx context.Context, r *resolver, name string, kind uint16, value func(R) V) (values []V, _ error) {
	answer, err, _ := r.asking.Do(miekg.TypeToString[kind]+" "+name, func() (any, error) { return r.exchange(ctx, name, kind) })
	for _, rr := range answer.([]miekg.RR) {
		if wanted, is := rr.(R); is {
			values = append(values, value(wanted))
		}
	}
	return values, err
}

func (r *resolver) LookupTXT(ctx context.Context, name string) ([]string, error) {
	return lookup(ctx, r, name, miekg.TypeTXT, func(rr *miekg.TXT) string { return strings.Join(rr.Txt, "") })
}

func (r *resolver) LookupMX(ctx context.Context, name string) ([]*net.MX, error) {
	return lookup(ctx, r, name, miekg.TypeMX, func(rr *miekg.MX) *net.MX { return &net.MX{Host: rr.Mx, Pref: rr.Preference} })
}

func (r *resolver) LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error) {
	four, err := r.lookupFamily(ctx, net.IPv4zero, host)
	six, err6 := r.lookupFamily(ctx, net.IPv6zero, host)
	return append(four, six...), cmp.Or(err, err6)
}

func (r *resolver) lookupFamily(ctx context.Context, like net.IP, host string) ([]net.IPAddr, error) {
	if isIPv4(like) {
		return lookup(ctx, r, host, miekg.TypeA, func(rr *miekg.A) net.IPAddr { return net.IPAddr{IP: rr.A} })
	}
	return lookup(ctx, r, host, miekg.TypeAAAA, func(rr *miekg.AAAA) net.IPAddr { return net.IPAddr{IP: rr.AAAA} })
}

// addressesLike returns the addresses of a host in the family of ip. DNS is not asked for the other
// family, since a receiver would not see an error there.
func addressesLike(ctx context.Context, dns Resolver, ip net.IP, host string) ([]net.IPAddr, error) {
	if own, is := dns.(*resolver); is {
		return own.lookupFamily(ctx, ip, host)
	}
	both, err := dns.LookupIPAddr(ctx, host)
	return slice.Filter(both, func(a net.IPAddr) bool { return isIPv4(a.IP) == isIPv4(ip) }), err
}

func isIPv4(ip net.IP) bool { return ip.To4() != nil }

func (r *resolver) LookupAddr(ctx context.Context, address string) ([]string, error) {
	name, _ := miekg.ReverseAddr(address)
	return lookup(ctx, r, name, miekg.TypePTR, func(rr *miekg.PTR) string { return rr.Ptr })
}
