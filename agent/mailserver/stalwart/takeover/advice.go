package takeover

import (
	"context"
	"fmt"

	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/acme"
	v1 "roster/proto/roster/v1"
)

// renewalAdvice returns what a balancer needs, so that Stalwart goes on renewing its certificates. It dials
// nothing, since the names do not lead to the balancer yet.
func renewalAdvice(ctx context.Context, server stalwart.Running, services []*v1.ServiceClaim) (advice []string) {
	renewals, err := server.Renewals(ctx)
	if err != nil {
		return []string{fmt.Sprintf("Stalwart's settings for ACME are unknown: %v. If it uses ACME, read docs/operate/traffic.md#nodes-that-renew-their-certificates.", err)}
	}
	for _, r := range renewals {
		switch lacks := r.LacksPort(acme.HasTLSPort(services)); {
		case lacks != nil:
			advice = append(advice, lacks.Error()+".")
		case r.Challenge == acme.TLSChallenge:
			advice = append(advice, "Stalwart renews the certificate of "+r.Name+" through port 443. Use HAProxy: nginx with --https-cert blocks that.")
		case r.Challenge == acme.HTTPChallenge:
			advice = append(advice, "Stalwart renews the certificate of "+r.Name+" through port 80. Use HAProxy, and give `roster endpoint enable` the flag --acme-http.")
		}
	}
	if len(renewals) > 0 {
		advice = append(advice, "Stalwart's renewals do not reach the balancer's file of --https-cert. Renew that file yourself, "+
			"or let the nodes end TLS, as docs/operate/traffic.md#nodes-that-renew-their-certificates says.")
	}
	return advice
}
