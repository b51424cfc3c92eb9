package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
)

// A process reads its trusted proxies only at its start. This entry of a lookup list has the time at which
// Roster saved the first one, so that each node can tell whether its process expects a PROXY header.
const (
	trustList = "roster-trust"
	trustKey  = "since"
)

// PlanTrust returns the steps that trust the balancers as proxies, and exempt them and the node.
func PlanTrust(ctx context.Context, c registry.Client, balancers, node []netip.Addr) ([]setup.Step, error) {
	a := api{c}
	var plan setup.Plan
	err := cmp.Or(a.planProxies(ctx, &plan, balancers), a.planLimits(ctx, &plan, balancers),
		a.planBans(ctx, &plan, slices.Concat(balancers, node)))
	// This step is always needed: an earlier attempt may have saved the others, and failed here.
	plan.Add("Reload Stalwart's settings. That publishes all saved settings on all nodes.", a.Reload)
	return plan.Steps, err
}

// planProxies adds the balancers to the cluster's trusted proxies, and to those of listeners with their own.
func (a api) planProxies(ctx context.Context, plan *setup.Plan, balancers []netip.Addr) error {
	const shared, own = "proxyTrustedNetworks", "overrideProxyTrustedNetworks"
	system, err := a.Singleton(ctx, registry.System)
	if err != nil {
		return err
	}
	if next, added := withAddresses(system.Inner(shared), balancers); added != "" {
		text := "Trust " + added + " as a proxy on all nodes. From its next start, each Stalwart needs a PROXY header from there."
		plan.Add(text, func(ctx context.Context) error {
			if err := a.noteFirstTrust(ctx); err != nil {
				return err
			}
			return a.Change(ctx, registry.System, "singleton", object{shared: next})
		})
	}
	listeners, err := a.List(ctx, registry.Listener)
	for _, l := range listeners {
		hasOwnProxies := len(l.Inner(own)) > 0 && !l.Inner(own).Has(noNetwork)
		if next, added := withAddresses(l.Inner(own), balancers); hasOwnProxies && added != "" {
			plan.Add(fmt.Sprintf("Trust %s as a proxy at the listener %q.", added, l.Text("name")), func(ctx context.Context) error {
				return a.Change(ctx, registry.Listener, l.Text("id"), object{own: next})
			})
		}
	}
	return err
}

// withAddresses returns a set of networks that contains all addresses, and the list of those that it added.
func withAddresses(networks object, addresses []netip.Addr) (next object, added string) {
	next = object{}
	var known []netip.Prefix
	for text := range networks {
		next[text], known = true, append(known, admin.ParseNetwork(text)...)
	}
	missing := outside(known, addresses)
	for _, address := range missing {
		next[address] = true
	}
	return next, strings.Join(missing, ", ")
}

// outside returns the addresses that are in none of the networks.
func outside(networks []netip.Prefix, addresses []netip.Addr) (found []string) {
	for _, ip := range addresses {
		if !slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(ip) }) {
			found = append(found, ip.String())
		}
	}
	return found
}

// noteFirstTrust writes the entry of trustList, unless Stalwart trusts a proxy already.
func (a api) noteFirstTrust(ctx context.Context) error {
	ports, err := a.proxiedPorts(ctx)
	if err != nil || slices.Contains(slices.Collect(maps.Values(ports)), true) {
		return err
	}
	now := time.Now().UTC().Format(time.RFC3339Nano)
	entry, err := a.trustEntry(ctx)
	if err != nil {
		return err
	}
	if entry != nil {
		return a.Change(ctx, registry.LookupEntry, entry.Text("id"), object{"value": now})
	}
	return a.createOnce(ctx, registry.LookupEntry, object{"namespace": trustList, "key": trustKey, "value": now})
}

// createOnce creates an object, unless a node that joins at the same time has just done so.
func (a api) createOnce(ctx context.Context, kind registry.Kind, o object) error {
	if _, err := a.Create(ctx, kind, o); !errors.Is(err, registry.ErrTaken) {
		return err
	}
	return nil
}

// trustEntry returns the entry of trustList, or nil.
func (a api) trustEntry(ctx context.Context) (object, error) {
	entries, err := a.All(ctx, registry.LookupEntry)
	for _, entry := range entries {
		if entry.Text("namespace") == trustList {
			return entry, err
		}
	}
	return nil, err
}

// PredatesTrust reports whether a process started before the steps of PlanTrust gave Stalwart its first proxy.
func PredatesTrust(ctx context.Context, p local.Process, c registry.Client) (bool, error) {
	entry, err := api{c}.trustEntry(ctx)
	if entry == nil {
		return false, err
	}
	since, err := time.Parse(time.RFC3339Nano, entry.Text("value"))
	if err != nil {
		return false, fmt.Errorf("the entry of Stalwart's lookup list %s: %w\n  fix: delete it", trustList, err)
	}
	return p.Began().Before(since), nil
}

// planLimits exempts the balancers' checks from the limits for each address. Clients keep them, because
// the PROXY header names their addresses.
func (a api) planLimits(ctx context.Context, plan *setup.Plan, balancers []netip.Addr) error {
	const kind = registry.InboundThrottle
	limits, err := a.List(ctx, kind)
	for _, limit := range limits {
		before := limit.Inner("match").Text("else")
		after := exempting(before, balancers)
		if limitsEachAddress(limit) && after != before {
			plan.Add(fmt.Sprintf("Give Stalwart's limit %q the condition `%s`.", limit.Text("description"), after), func(ctx context.Context) error {
				return a.Change(ctx, kind, limit.Text("id"), object{"match/else": after})
			})
		}
	}
	return err
}

// exempting returns a condition that holds where the given one does, except for these addresses.
func exempting(condition string, addresses []netip.Addr) string {
	var terms []string
	for _, ip := range addresses {
		if term := fmt.Sprintf("remote_ip != '%s'", ip); !strings.Contains(condition, term) {
			terms = append(terms, term)
		}
	}
	if len(terms) == 0 {
		return condition
	}
	if condition != "true" && condition != "" {
		terms = append(terms, "("+condition+")")
	}
	return strings.Join(terms, " && ")
}

func (a api) planBans(ctx context.Context, plan *setup.Plan, addresses []netip.Addr) error {
	allowed, _, err := Allowed(ctx, a.Client)
	exposed := outside(allowed, addresses)
	if len(exposed) == 0 {
		return err
	}
	plan.Add("Exempt "+strings.Join(exposed, ", ")+" from Stalwart's bans.", func(ctx context.Context) error {
		for _, address := range exposed {
			if err := a.createOnce(ctx, registry.AllowedIP, object{"address": address}); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}
