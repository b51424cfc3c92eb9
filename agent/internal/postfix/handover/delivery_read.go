package handover

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"roster/agent/internal/memo"
)

// lookupsLast is how long the result of a lookup is used for further messages, at most.
const lookupsLast = 10 * time.Second

// deliveryReader asks one Postfix how it would deliver messages.
type deliveryReader struct {
	postfix Postfix
	lookups *memo.Table[string]
}

func newDeliveryReader(p Postfix) deliveryReader { return deliveryReader{p, memo.New[string]()} }

// read returns the deliveries of a message. hops has the resolver's answer for each recipient. The
// error is a *Stay if Postfix cannot tell.
func (r deliveryReader) read(ctx context.Context, e envelope, hops []resolved) (deliveries, error) {
	all := deliveries{Transports: make(map[string]transport)}
	master, err := r.postfix.Conf.Services(ctx)
	if err != nil {
		return all, err
	}
	written, err := r.postfix.Conf.Written(ctx)
	if err != nil {
		return all, err
	}
	for i, hop := range hops {
		service := master.Find(hop.transport, "unix")
		values, err := r.postfix.Conf.Of(ctx, service)
		if err != nil {
			return all, err
		}
		c := client{service, values}
		if _, known := all.Transports[hop.transport]; !known {
			all.Transports[hop.transport] = c.transport(written, r.postfix.Conf.Folder())
		}
		d := delivery{Transport: hop.transport}
		if c.connects() {
			if d, err = r.readOne(ctx, c, e.Sender, e.Recipients[i], hop); err != nil {
				return all, cmp.Or(ctx.Err(), err)
			}
		}
		all.Recipients = append(all.Recipients, d)
	}
	return all, nil
}

// readOne returns the delivery to a recipient by SMTP or LMTP.
func (r deliveryReader) readOne(ctx context.Context, c client, sender string, to recipient, hop resolved) (delivery, error) {
	d := delivery{Transport: hop.transport, NextHop: strings.ToLower(hop.nexthop)}
	if c.setting("tls_per_site") != "" { // its keys include the names of MX hosts
		return d, staysFor(to, c.Program+"_tls_per_site")
	}
	hosts := strings.Fields(strings.ReplaceAll(d.NextHop+" "+c.setting("fallback_relay"), ",", " "))
	for _, host := range hosts {
		policy, err := r.lookUp(ctx, c.setting("tls_policy_maps"), policyKeys(host))
		if err != nil {
			return d, staysFor(to, c.Program+"_tls_policy_maps: a lookup fails")
		}
		d.Policy += policy
	}
	var err error
	if d.HopLogin, d.SenderLogin, err = r.logins(ctx, c, sender, hosts); err != nil {
		return d, staysFor(to, c.Program+"_sasl_password_maps: a lookup fails")
	}
	if relay := c.values["relayhost"]; relay != "" {
		d.Usual = strings.EqualFold(d.NextHop, relay)
	} else {
		// A relayhost would not apply this host's policy on its own way to the receiver.
		d.Usual = d.NextHop == domainOf(to.Address) && d.Policy == "" && !c.demandsTLS()
	}
	return d, nil
}

// logins reports whether a client has a password for one of the hosts, and one for the sender.
func (r deliveryReader) logins(ctx context.Context, c client, sender string, hosts []string) (forHop, forSender bool, _ error) {
	if !c.on("sasl_auth_enable") {
		return false, false, nil
	}
	var keys []string
	for _, host := range hosts {
		keys = append(keys, host, strings.Trim(withoutPort(host), "[]"))
	}
	ofHop, err := r.lookUp(ctx, c.setting("sasl_password_maps"), keys)
	if err != nil || sender == "" || !c.on("sender_dependent_authentication") {
		return ofHop != "", false, err
	}
	ofSender, err := r.lookUp(ctx, c.setting("sasl_password_maps"), senderKeys(sender, c.values["recipient_delimiter"]))
	return ofHop != "", ofSender != "", err
}

// lookUp returns a digest of what some tables have for the first key that they know, or "".
func (r deliveryReader) lookUp(ctx context.Context, tables string, keys []string) (string, error) {
	if tables == "" || len(keys) == 0 {
		return "", nil
	}
	// With a last table that has every key, only an error makes postmap fail.
	const last = "roster-end"
	argv := []string{"postmap", "-c", r.postfix.Conf.Folder(), "-q", "-", "unionmap:{" + tables + ", static:" + last + "}"}
	input := strings.Join(keys, "\n") + "\n"
	return r.lookups.Get(ctx, time.Now().Truncate(lookupsLast).String(), input+tables, func() (string, error) {
		var output strings.Builder
		if err := r.postfix.run(ctx, argv, strings.NewReader(input), &output); err != nil {
			return "", err
		}
		for line := range strings.Lines(output.String()) {
			if _, value, _ := strings.Cut(line, "\t"); strings.TrimSpace(value) != last {
				return digest(value), nil
			}
		}
		return "", nil
	})
}

// policyKeys returns the keys under which Postfix looks for the TLS policy of a next hop, in its order.
func policyKeys(nexthop string) []string {
	nexthop = strings.TrimPrefix(nexthop, "inet:")
	keys := []string{nexthop}
	for i, letter := range nexthop {
		if letter == '.' && !strings.HasPrefix(nexthop, "[") {
			keys = append(keys, nexthop[i:])
		}
	}
	return keys
}

// senderKeys returns an address, the same without its extension, and its domain.
func senderKeys(address, delimiters string) []string {
	local, _, _ := strings.Cut(address, "@")
	if extension := strings.IndexAny(local, delimiters); extension > 0 {
		local = local[:extension]
	}
	domain := "@" + domainOf(address)
	return []string{address, local + domain, domain}
}

func withoutPort(nexthop string) string {
	if colon := strings.LastIndex(nexthop, ":"); colon > strings.LastIndex(nexthop, "]") {
		return nexthop[:colon]
	}
	return nexthop
}

// digest ignores how the words of a value are separated.
func digest(value string) string {
	words := strings.Fields(strings.ReplaceAll(value, ",", " "))
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(words, " "))))
}
