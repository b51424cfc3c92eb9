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
	err := cmp.Or(a.planProxies(ctx, &plan, change{add: balancers}), a.planLimits(ctx, &plan, change{add: balancers}, nil),
		a.planBans(ctx, &plan, change{add: slices.Concat(balancers, node)}))
	// This step is always needed: an earlier attempt may have saved the others, and failed here.
	plan.Add("Reload Stalwart's settings. That publishes all saved settings on all nodes.", a.Reload)
	return plan.Steps, err
}

// change has the addresses that a setting must have, and those that it must lose. If both lists have an
// address, it stays. A network that contains a dropped address stays too.
type change struct{ add, drop []netip.Addr }

func (c change) drops(network string) bool {
	isExactly := func(ip netip.Addr) bool {
		return slices.Contains(admin.ParseNetwork(network), netip.PrefixFrom(ip, ip.BitLen()))
	}
	return slices.ContainsFunc(c.drop, isExactly) && !slices.ContainsFunc(c.add, isExactly)
}

// planProxies changes the cluster's trusted proxies, and those of listeners with their own.
func (a api) planProxies(ctx context.Context, plan *setup.Plan, c change) error {
	const shared, own = "proxyTrustedNetworks", "overrideProxyTrustedNetworks"
	system, err := a.Singleton(ctx, registry.System)
	if err != nil {
		return err
	}
	if next, added := c.applyTo(system.Inner(shared)); !maps.Equal(next, system.Inner(shared)) {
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
		if next, added := c.applyTo(l.Inner(own)); hasOwnProxies && !maps.Equal(next, l.Inner(own)) {
			plan.Add(fmt.Sprintf("Trust %s as a proxy at the listener %q.", added, l.Text("name")), func(ctx context.Context) error {
				return a.Change(ctx, registry.Listener, l.Text("id"), object{own: next})
			})
		}
	}
	return err
}

// applyTo returns a changed set of networks, and the list of the addresses that it added.
func (c change) applyTo(networks object) (next object, added string) {
	next = object{}
	for text := range networks {
		if !c.drops(text) {
			next[text] = true
		}
	}
	missing := outside(networksOfSet(next), c.add)
	for _, address := range missing {
		next[address] = true
	}
	return next, strings.Join(missing, ", ")
}

func networksOfSet(set object) (all []netip.Prefix) {
	for text := range set {
		all = append(all, admin.ParseNetwork(text)...)
	}
	return all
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
	return a.noteTime(ctx, trustList, trustKey)
}

// noteTime writes the present time into an entry of a lookup list.
func (a api) noteTime(ctx context.Context, list, key string) error {
	now := time.Now().UTC().Format(time.RFC3339Nano)
	entry, err := a.lookupEntry(ctx, list, key)
	if err != nil {
		return err
	}
	if entry != nil {
		return a.Change(ctx, registry.LookupEntry, entry.Text("id"), object{"value": now})
	}
	return a.createOnce(ctx, registry.LookupEntry, object{"namespace": list, "key": key, "value": now})
}

// createOnce creates an object, unless a node that joins at the same time has just done so.
func (a api) createOnce(ctx context.Context, kind registry.Kind, o object) error {
	if _, err := a.Create(ctx, kind, o); !errors.Is(err, registry.ErrTaken) {
		return err
	}
	return nil
}

// lookupEntry returns an entry of a lookup list, or nil.
func (a api) lookupEntry(ctx context.Context, list, key string) (object, error) {
	entries, err := a.All(ctx, registry.LookupEntry)
	for _, entry := range entries {
		if entry.Text("namespace") == list && entry.Text("key") == key {
			return entry, err
		}
	}
	return nil, err
}

// PredatesTrust reports whether a process started before the steps of PlanTrust gave Stalwart its first proxy.
func PredatesTrust(ctx context.Context, p local.Process, c registry.Client) (bool, error) {
	entry, err := api{c}.lookupEntry(ctx, trustList, trustKey)
	if entry == nil {
		return false, err
	}
	since, err := time.Parse(time.RFC3339Nano, entry.Text("value"))
	if err != nil {
		return false, fmt.Errorf("the entry of Stalwart's lookup list %s: %w\n  fix: delete it", trustList, err)
	}
	return p.Began().Before(since), nil
}
