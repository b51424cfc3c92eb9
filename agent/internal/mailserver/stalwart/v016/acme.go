package v016

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"roster/agent/internal/mailserver/stalwart/acme"
	"roster/agent/internal/mailserver/stalwart/admin"
	v1 "roster/proto/roster/v1"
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
func Renewals(ctx context.Context, c admin.Client) ([]acme.Renewal, error) {
	a := api{c}
	providers, err := a.list(ctx, "x:AcmeProvider")
	if err != nil || len(providers) == 0 {
		return nil, err
	}
	system, err := a.singleton(ctx, "x:SystemSettings")
	if err != nil {
		return nil, err
	}
	domains, err := a.all(ctx, "x:Domain", "name", "certificateManagement")
	if err != nil {
		return nil, err
	}
	certificates, err := a.all(ctx, "x:Certificate", "subjectAlternativeNames", "notValidAfter")
	if err != nil {
		return nil, err
	}
	return renewalsOf(providers, domains, certificates, system.text("defaultHostname")), nil
}

// renewalsOf prefers the server's own name, which clients dial.
func renewalsOf(providers, domains, certificates []object, server string) (all []acme.Renewal) {
	challenges := make(map[string]string)
	for _, provider := range providers {
		challenges[provider.text("id")] = provider.text("challengeType")
	}
	names := make(map[string]string)
	for _, domain := range domains {
		challenge := challenges[domain.inner("certificateManagement").text("acmeProviderId")]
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
	zone := domain.text("name")
	var names []string
	for name := range domain.inner("certificateManagement").inner("subjectAlternativeNames") {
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
		names := c.inner("subjectAlternativeNames")
		end, err := time.Parse(time.RFC3339, c.text("notValidAfter"))
		if err == nil && (names.has(name) || names.has(wildcardOf(name))) {
			ends = append(ends, end)
		}
	}
	return ends
}

// renewalWatch tries the renewals beside the observations, which must not wait for other hosts.
type renewalWatch struct {
	trying sync.WaitGroup

	mu     sync.Mutex
	began  time.Time
	cancel context.CancelFunc
	fault  error
}

// finding returns the last result, and begins a new try if one is due. A node without a web service gets no
// challenges, so it tries nothing.
func (w *renewalWatch) finding(ctx context.Context, c admin.Client, services []*v1.ServiceClaim) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.began) < tryRenewalsEvery || !slices.ContainsFunc(services, acme.IsWeb) {
		return w.fault
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), renewalsWithin)
	w.began, w.cancel = time.Now(), cancel
	w.trying.Go(func() {
		defer cancel()
		w.try(ctx, c, acme.HasTLSPort(services))
	})
	return w.fault
}

func (w *renewalWatch) try(ctx context.Context, c admin.Client, hasTLSPort bool) {
	renewals, err := Renewals(ctx, c)
	if err != nil {
		return // the check reports a lost database or a refused login
	}
	var fault error
	for _, r := range renewals {
		fault = cmp.Or(fault, r.LacksPort(hasTLSPort), r.Try(ctx, new(net.Dialer).DialContext))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fault = fault
}

func (w *renewalWatch) close() {
	w.mu.Lock()
	if w.cancel != nil {
		w.cancel()
	}
	w.mu.Unlock()
	w.trying.Wait()
}
