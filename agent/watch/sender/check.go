package sender

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"

	miekg "github.com/miekg/dns"

	"roster/proto/naming"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// round asks the daemon and DNS. Where they do not answer, the last result stays.
func (c Config) round(ctx context.Context, q question, last record) record {
	found := c.ask(ctx, last.Settings)
	s := identity(c.Given, found)
	next := record{Question: q, Settings: found, Sender: s, Fixes: map[string]string{}}
	s.Domains = q.Domains
	dns := c.DNS
	if dns == nil {
		dns = &resolver{servers: nameServers("/")}
	}
	withPTR := 0
	for _, r := range (checker{dns, s.GetHelo(), q.Include}).all(ctx, s) {
		key := fmt.Sprint(r.GetCheck(), " ", r.GetAddress(), " ", r.GetName())
		if fix, known := last.Fixes[key]; r.err != nil && known {
			r.Fix = fix
		} else if r.err != nil {
			noteUnknown(s, "DNS gives no answer for "+cmp.Or(r.GetName(), r.GetAddress()), "repair its name servers, or the resolver in /etc/resolv.conf")
			continue
		}
		r.Fix = readable.Line(r.GetFix(), mostText)
		if next.Fixes[key] = r.GetFix(); r.GetFix() != "" {
			s.Faults = first(mostFaults, append(s.Faults, r.SenderFault))
		} else if r.GetCheck() == v1.SenderCheck_SENDER_CHECK_PTR {
			withPTR++
		}
	}
	s.HasPtr = withPTR > 0 && withPTR == len(s.GetAddresses())
	return next
}

// checker makes the checks of receivers. Each returns a fix, which is empty if it passes, or an
// error of DNS.
type checker struct {
	dns           Resolver
	helo, include string
}

type result struct {
	*v1.SenderFault
	err error
}

// all makes all checks at the same time, so that a dead name server delays only its own.
func (c checker) all(ctx context.Context, s *v1.Sender) (results []*result) {
	ctx, cancel := context.WithTimeout(ctx, checkWithin)
	defer cancel()
	var running sync.WaitGroup
	defer running.Wait()
	start := func(kind v1.SenderCheck, name string, check func(context.Context, net.IP, string) (string, error)) {
		for _, address := range s.GetAddresses() {
			r := &result{SenderFault: &v1.SenderFault{Check: kind, Address: address, Name: name}}
			results = append(results, r)
			running.Go(func() { r.Fix, r.err = check(ctx, net.ParseIP(address), name) })
		}
	}
	start(v1.SenderCheck_SENDER_CHECK_PTR, "", c.reverse)
	for _, domain := range s.GetDomains() {
		start(v1.SenderCheck_SENDER_CHECK_SPF, domain, c.allowed)
	}
	if c.helo != "" {
		start(v1.SenderCheck_SENDER_CHECK_HELO, c.helo, c.forward)
	}
	return results
}

// reverse checks that a PTR record of an address leads back to it.
func (c checker) reverse(ctx context.Context, ip net.IP, _ string) (string, error) {
	names, err := c.dns.LookupAddr(ctx, ip.String())
	err = unlessMissing(err)
	owner, _ := miekg.ReverseAddr(ip.String())
	fix := fmt.Sprintf("create the record `%s PTR %s`", owner, miekg.Fqdn(cmp.Or(c.helo, "HOSTNAME")))
	for _, name := range first(10, slices.Sorted(slices.Values(names))) {
		missing, failed := c.forward(ctx, ip, name)
		if missing == "" {
			return "", nil
		}
		fix, err = missing+", or change the PTR record to a name that has this address", cmp.Or(err, failed)
	}
	return fix, err
}

// forward checks that a name has an address.
func (c checker) forward(ctx context.Context, ip net.IP, name string) (string, error) {
	found, err := addressesLike(ctx, c.dns, ip, name)
	if slices.ContainsFunc(found, func(a net.IPAddr) bool { return a.IP.Equal(ip) }) {
		return "", nil
	}
	return fmt.Sprintf("create the record `%s %s %s`", naming.Absolute(name), byFamily(ip, "A", "AAAA"), ip), unlessMissing(err)
}

func byFamily(ip net.IP, four, six string) string {
	if isIPv4(ip) {
		return four
	}
	return six
}
