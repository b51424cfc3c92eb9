package handover

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/resolver"
)

// lookupsLast is how long the result of a lookup is used for further messages, at most.
const lookupsLast = 10 * time.Second

// deliveryReader asks one Postfix how it would deliver messages.
type deliveryReader struct {
	postfix Postfix
	lookups *hosttool.Answers[string]
}

func newDeliveryReader(p Postfix) deliveryReader {
	return deliveryReader{p, hosttool.NewAnswers[string]()}
}

// read returns the deliveries of a message, without the lookups for what may differ. hops has the
// resolver's answer for each recipient. The error is a *Stay if Postfix cannot tell.
func (r deliveryReader) read(ctx context.Context, e envelope, hops []resolver.Hop, allow allowed) (deliveries, error) {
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
		service := master.Find(hop.Transport, "unix")
		values, err := r.postfix.Conf.Of(ctx, service)
		if err != nil {
			return all, err
		}
		c := client{service, values}
		if _, known := all.Transports[hop.Transport]; !known {
			t := c.transport(written, r.postfix.Conf.Folder())
			if t.Contents, err = r.contents(ctx, c, t.Chosen); err != nil {
				return all, err
			}
			all.Transports[hop.Transport] = t
		}
		d := delivery{Transport: hop.Transport}
		if c.connects() {
			if d, err = r.readOne(ctx, c, e.Sender, e.Recipients[i], hop, allow); err != nil {
				return all, cmp.Or(ctx.Err(), err)
			}
		}
		all.Recipients = append(all.Recipients, d)
	}
	return all, nil
}

// readOne returns the delivery to a recipient by SMTP or LMTP.
func (r deliveryReader) readOne(ctx context.Context, c client, sender string, to recipient, hop resolver.Hop, allow allowed) (d delivery, err error) {
	d = delivery{Transport: hop.Transport, NextHop: strings.ToLower(hop.NextHop)}
	hosts := wordsOf(d.NextHop + " " + c.setting("fallback_relay"))
	if !allow.TLS {
		if c.setting("tls_per_site") != "" { // its keys include the names of MX hosts
			return d, staysFor(TLS, to, c.Program+"_tls_per_site")
		}
		if d.Policy, d.Security, err = r.policy(ctx, c, hosts); err != nil {
			return d, staysFor(TLS, to, c.Program+"_tls_policy_maps: a lookup fails")
		}
	}
	if !allow.Transport {
		if d.HopLogin, d.SenderLogin, err = r.logins(ctx, c, sender, hosts); err != nil {
			return d, staysFor(Transport, to, c.Program+"_sasl_password_maps: a lookup fails")
		}
	}
	if relay := c.values["relayhost"]; relay != "" {
		d.Usual = strings.EqualFold(d.NextHop, relay)
	} else {
		// A relayhost would not apply this host's policy on its own way to the receiver.
		d.Usual = d.NextHop == domainOf(to.Address) && (allow.TLS || d.Security.isOptional())
	}
	return d, nil
}

// policy returns the fields Policy and Security of a delivery to some hosts.
func (r deliveryReader) policy(ctx context.Context, c client, hosts []string) (digests string, inForce *security, _ error) {
	for i, host := range hosts {
		entries, err := r.lookUp(ctx, c.tables("tls_policy_maps"), policyKeys(host), strings.TrimSpace)
		if err != nil {
			return "", nil, err
		}
		ofHost := parseSecurity(c.level())
		if entries != "" {
			digests += digest(entries)
			ofHost = parseSecurity(strings.TrimSuffix(entries, lastEntry))
		}
		if i == 0 {
			inForce = ofHost
		} else if !inForce.equal(ofHost) {
			inForce = nil
		}
	}
	return digests, inForce, nil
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
	ofHop, err := r.lookUp(ctx, c.tables("sasl_password_maps"), keys, digest)
	if err != nil || sender == "" || !c.on("sender_dependent_authentication") {
		return ofHop != "", false, err
	}
	ofSender, err := r.lookUp(ctx, c.tables("sasl_password_maps"), senderKeys(sender, c.values["recipient_delimiter"]), digest)
	return ofHop != "", ofSender != "", err
}

// tables returns a setting with tables, for postmap.
func (c client) tables(name string) string { return c.values.ForTools(c.setting(name)) }

// lastEntry ends the result of each lookup. With a last table that has every key, only an error makes postmap fail.
const lastEntry = "roster-end"

// lookUp returns what some tables have for the first key that they know, or "". It passes that through
// keep, so that no password stays in memory.
func (r deliveryReader) lookUp(ctx context.Context, tables string, keys []string, keep func(string) string) (string, error) {
	if tables == "" || len(keys) == 0 {
		return "", nil
	}
	argv := []string{"postmap", "-c", r.postfix.Conf.Folder(), "-q", "-", "unionmap:{" + tables + ", static:" + lastEntry + "}"}
	input := strings.Join(keys, "\n") + "\n"
	return r.lookups.Get(ctx, time.Now().Truncate(lookupsLast).String(), input+tables, func() (string, error) {
		var output strings.Builder
		if err := r.postfix.run(ctx, argv, strings.NewReader(input), &output); err != nil {
			return "", err
		}
		for line := range strings.Lines(output.String()) {
			if _, value, _ := strings.Cut(line, "\t"); strings.TrimSpace(value) != lastEntry {
				return keep(value), nil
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
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(wordsOf(value), " "))))
}

func wordsOf(value string) []string { return strings.Fields(strings.ReplaceAll(value, ",", " ")) }
