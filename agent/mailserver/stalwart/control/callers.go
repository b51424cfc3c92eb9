package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/thishost"
)

// Each agent keeps Stalwart's settings current for the balancers, the verifiers and its own host. A lookup list
// has an entry JOB/ADDRESS for each address that an agent has added, so that the operator's own ones never go.
const (
	callerList = "roster-callers"
	// proxiesChanged is the entry with the time at which an agent last changed the trusted proxies.
	proxiesChanged = "proxies-changed"

	balancerJob = "balancer"
	verifierJob = "verifier"

	// headerVariable marks a process that has trusted the members' balancers since its start.
	headerVariable = "ROSTER_TAKES_HEADER"
)

// TakesHeader reports whether a process takes the PROXY header from the members' balancers.
func TakesHeader(p local.Process) bool { return p.Environment(headerVariable) != "" }

// CallerPlan says how the settings differ from what the callers need.
type CallerPlan struct {
	setup.Plan
	// ProxiesChanged is zero if no agent has changed the trusted proxies.
	ProxiesChanged time.Time
}

// Apply saves the settings. They take effect at the next reload, and the proxies at the next start.
func (p CallerPlan) Apply(ctx context.Context) error {
	for _, step := range p.Steps {
		if err := step.Do(ctx); err != nil {
			return err
		}
	}
	return nil
}

// PlanCallers compares the settings with the callers, through a running process.
func (ctl *Control) PlanCallers(ctx context.Context, p local.Process, callers daemon.Callers) (CallerPlan, error) {
	return ctl.planCallers(ctx, ctl.api(p), callers)
}

func (ctl *Control) planCallers(ctx context.Context, a api, callers daemon.Callers) (plan CallerPlan, err error) {
	entries, err := a.All(ctx, registry.LookupEntry)
	if err != nil {
		return plan, err
	}
	entries = slices.DeleteFunc(entries, func(entry object) bool { return entry.Text("namespace") != callerList })
	for _, entry := range entries {
		if entry.Text("key") == proxiesChanged {
			plan.ProxiesChanged, _ = time.Parse(time.RFC3339Nano, entry.Text("value")) // the next change corrects it
		}
	}
	balancers := jobOf(balancerJob, callers.Balancers, entries)
	verifiers := jobOf(verifierJob, callers.Verifiers, entries)
	node := jobOf("node-"+ctl.NodeName(), thishost.Addresses(), entries)
	all := change{slices.Concat(balancers.add, verifiers.add, node.add), slices.Concat(balancers.drop, verifiers.drop, node.drop)}

	var proxies, limits, bans setup.Plan
	err = cmp.Or(a.planProxies(ctx, &proxies, balancers.change),
		a.planLimits(ctx, &limits, change{balancers.add, all.drop}, verifiers.add), a.planBans(ctx, &bans, all),
		a.planEntries(ctx, &plan.Plan, balancers, verifiers, node))
	if err != nil {
		return CallerPlan{}, err
	}
	// A process that starts between the two notes may have read either list.
	if note := (setup.Step{Text: "Note the time.", Do: a.noteProxiesChanged}); len(proxies.Steps) > 0 {
		proxies.Steps = slices.Concat([]setup.Step{note}, proxies.Steps, []setup.Step{note})
	}
	plan.Steps = slices.Concat(plan.Steps, proxies.Steps, limits.Steps, bans.Steps)
	for _, id := range slices.Concat(balancers.ended, verifiers.ended, node.ended) {
		plan.Add("Forget a former caller.", func(ctx context.Context) error { return a.Destroy(ctx, registry.LookupEntry, id) })
	}
	return plan, nil
}

// job has the addresses of one kind of caller.
type job struct {
	name string
	change
	// listed has the addresses with an entry. ended has the ids of the entries of drop.
	listed []netip.Addr
	ended  []string
}

func jobOf(name string, wanted []netip.Addr, entries []object) job {
	j := job{name: name, change: change{add: wanted}}
	for _, entry := range entries {
		text, isOfJob := strings.CutPrefix(entry.Text("key"), name+"/")
		ip, err := netip.ParseAddr(text)
		if !isOfJob || err != nil {
			continue
		}
		if j.listed = append(j.listed, ip); !slices.Contains(wanted, ip) {
			j.drop, j.ended = append(j.drop, ip), append(j.ended, entry.Text("id"))
		}
	}
	return j
}

// planEntries lists the addresses that are about to be added. A balancer is the operator's if Stalwart trusts
// it already, and another address if Stalwart does not ban it already. A verifier's is always listed, since
// the host may be exempt from bans for another job.
func (a api) planEntries(ctx context.Context, plan *setup.Plan, balancers, verifiers, node job) error {
	system, err := a.Singleton(ctx, registry.System)
	allowed, _, err2 := Allowed(ctx, a.Client)
	for _, one := range []struct {
		job
		operators []netip.Prefix
	}{{balancers, networksOfSet(system.Inner("proxyTrustedNetworks"))}, {verifiers, nil}, {node, allowed}} {
		unlisted := slices.DeleteFunc(slices.Clone(one.add), func(ip netip.Addr) bool { return slices.Contains(one.listed, ip) })
		for _, address := range outside(one.operators, unlisted) {
			plan.Add("List a new caller.", func(ctx context.Context) error {
				return a.createOnce(ctx, registry.LookupEntry, object{"namespace": callerList, "key": one.name + "/" + address, "value": "added by Roster"})
			})
		}
	}
	return cmp.Or(err, err2)
}

func (a api) noteProxiesChanged(ctx context.Context) error {
	return a.noteTime(ctx, callerList, proxiesChanged)
}

// prepareCallers makes the settings current for a process that is about to start, and returns its variables.
// A failure does not prevent the start: the driver repeats the change once the process runs.
func (ctl *Control) prepareCallers(ctx context.Context, a api) (env []string, err error) {
	callers, current := ctl.Callers()
	if current {
		if plan, err := ctl.planCallers(ctx, a, callers); err == nil && len(plan.Steps) > 0 {
			ctl.NeedsReload.Store(true)
			_ = plan.Apply(ctx)
		}
	}
	if len(callers.Balancers) == 0 {
		return nil, nil
	}
	system, err := a.Singleton(ctx, registry.System)
	if untrusted := outside(networksOfSet(system.Inner("proxyTrustedNetworks")), callers.Balancers); len(untrusted) < len(callers.Balancers) {
		env = []string{headerVariable + "=1"}
	}
	return env, err
}
