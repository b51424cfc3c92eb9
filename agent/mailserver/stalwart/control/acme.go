package control

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/stalwart/acme"
	"roster/agent/mailserver/stalwart/registry"
)

const (
	// warnRenewal is the code of the advice that a certificate of ACME is not renewed, or reaches no client.
	warnRenewal = "STALWART_RENEWAL"
	// tryRenewalsEvery is the pause between two tries of the renewals.
	tryRenewalsEvery = 2 * time.Minute
	// renewalsWithin limits one try.
	renewalsWithin = time.Minute
)

// Renewals returns one certificate for each kind of challenge with which Stalwart renews any.
func Renewals(ctx context.Context, c registry.Client) ([]acme.Renewal, error) {
	a := api{c}
	providers, err := a.List(ctx, registry.AcmeProvider)
	if err != nil || len(providers) == 0 {
		return nil, err
	}
	system, err := a.Singleton(ctx, registry.System)
	if err != nil {
		return nil, err
	}
	domains, err := a.All(ctx, registry.Domain)
	if err != nil {
		return nil, err
	}
	certificates, err := a.All(ctx, registry.Certificate)
	if err != nil {
		return nil, err
	}
	return renewalsOf(providers, domains, certificates, system.Text("defaultHostname")), nil
}

// renewalsOf prefers the server's own name, which clients dial.
func renewalsOf(providers, domains, certificates []object, server string) (all []acme.Renewal) {
	challenges := make(map[string]string)
	for _, provider := range providers {
		challenges[provider.Text("id")] = provider.Text("challengeType")
	}
	names := make(map[string]string)
	for _, domain := range domains {
		challenge := challenges[domain.Inner("certificateManagement").Text("acmeProviderId")]
		if name := renewedName(domain, server); challenge != "" && (names[challenge] == "" || name == server) {
			names[challenge] = name
		}
	}
	for _, challenge := range slices.Sorted(maps.Keys(names)) {
		all = append(all, acme.Renewal{Name: names[challenge], Challenge: challenge, Ends: endsOf(certificates, names[challenge])})
	}
	return all
}

// renewedName returns a name in the certificate of a domain.
func renewedName(domain object, server string) string {
	zone := domain.Text("name")
	var names []string
	for name := range domain.Inner("certificateManagement").Inner("subjectAlternativeNames") {
		if !strings.Contains(name, ".") {
			name += "." + zone
		}
		names = append(names, name)
	}
	switch {
	case slices.Contains(names, server), slices.Contains(names, wildcardOf(server)):
		return server
	case len(names) > 0:
		return strings.Replace(slices.Max(names), "*", "mail", 1)
	case strings.HasSuffix("."+server, "."+zone):
		return server
	}
	return "autoconfig." + zone // one of Stalwart's default names
}

func wildcardOf(name string) string {
	_, parent, _ := strings.Cut(name, ".")
	return "*." + parent
}

func endsOf(certificates []object, name string) (ends []time.Time) {
	for _, c := range certificates {
		names := c.Inner("subjectAlternativeNames")
		end, err := time.Parse(time.RFC3339, c.Text("notValidAfter"))
		if err == nil && (names.Has(name) || names.Has(wildcardOf(name))) {
			ends = append(ends, end)
		}
	}
	return ends
}

// renewalFault returns why a renewal would fail, as of the last try. A node without a web service gets no
// challenges, so it tries nothing.
func (ctl *Control) renewalFault(ctx context.Context, c registry.Client) error {
	if !slices.ContainsFunc(ctl.Spec.Services, acme.IsWeb) {
		return nil
	}
	return ctl.renewals.latest(ctx, "", func(ctx context.Context) (time.Duration, error) {
		ctx, cancel := context.WithTimeout(ctx, renewalsWithin)
		defer cancel()
		renewals, err := Renewals(ctx, c)
		if err != nil {
			return tryRenewalsEvery, ctl.renewals.result() // the check reports a lost database or a refused login
		}
		var fault error
		for _, r := range renewals {
			fault = cmp.Or(fault, r.LacksPort(acme.HasTLSPort(ctl.Spec.Services)), r.Try(ctx, new(net.Dialer).DialContext))
		}
		return tryRenewalsEvery, fault
	})
}
