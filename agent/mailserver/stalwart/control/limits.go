package control

import (
	"context"
	"time"

	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

const (
	// warnBalancerLimited is the code of the warning that a rate limit refuses a balancer's checks.
	warnBalancerLimited = "STALWART_BALANCER_LIMITED"
	// balancerCheckEvery is the interval of the checks in the rendered config of HAProxy.
	balancerCheckEvery = 2 * time.Second
)

// BalancerLimit returns advice if the checks of all SMTP ports reach a limit, which all nodes count
// together. It assumes that each node has the ports of this one. Without an answer, it finds nothing.
func (ctl *Control) BalancerLimit(ctx context.Context, c registry.Client) *v1.Notice {
	a := api{c}
	limits, _ := a.List(ctx, registry.InboundThrottle)
	entries, _ := a.All(ctx, registry.LookupEntry)
	ports := 0
	for _, entry := range entries {
		if entry.Text("namespace") == markerName { // one for each node
			ports += len(ctl.Spec.Endpoints([]string{"smtp-inbound", "submission"}))
		}
	}
	for _, limit := range limits {
		if refusesChecks(limit, ports) {
			return diagnosis.Sprintf("HAProxy's checks of %d SMTP ports would reach Stalwart's limit %q, and take servers down; "+
				"fix: exempt the balancer with `roster agent join --trust`", ports, limit.Text("description")).Advice(warnBalancerLimited)
		}
	}
	return nil
}

// refusesChecks reports whether the checks of some ports reach a limit for each address. One with a
// condition may exempt the balancer.
func refusesChecks(limit object, ports int) bool {
	condition := limit.Inner("match")
	forAll := condition.Text("else") == "true" && len(condition.Inner("match")) == 0
	most, milliseconds := limit.Inner("rate").Number("count"), limit.Inner("rate").Number("period")
	checks := float64(ports) * milliseconds / float64(balancerCheckEvery.Milliseconds())
	return limitsEachAddress(limit) && forAll && checks >= most
}

// limitsEachAddress reports whether a limit counts the connections of each address.
func limitsEachAddress(limit object) bool {
	key := limit.Inner("key")
	return limit.Has("enable") && len(key) == 1 && key.Has("remoteIp")
}
