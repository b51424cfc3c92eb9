package control

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
)

// ofOneHost is how each rule begins that applies to one process.
const ofOneHost = "system('node_hostname') == "

// refusal returns the condition that makes one process refuse the paths of a service.
func refusal(host, service string) string {
	return fmt.Sprintf("%s'%s' && %s", ofOneHost, host, local.PathConditions[service])
}

// Refused returns the services of the shared port that a process refuses.
func (ctl *Control) Refused(ctx context.Context, c registry.Client) ([]string, error) {
	a := api{c}
	host := hostnameOf(ctl.Current(ctx))
	now, err := a.Singleton(ctx, registry.HTTP)
	if err != nil {
		return nil, err
	}
	var refused []string
	match := now.Inner("allowedEndpoints").Inner("match")
	for _, service := range ctl.OnePort {
		for index := range match {
			if match.Inner(index).Text("if") == refusal(host, service) {
				refused = append(refused, service)
			}
		}
	}
	return refused, nil
}

// SwitchPaths changes this node's rules in the cluster's shared list. If two nodes write
// at the same time, one of them loses its rules. That node's agent notices the loss
// later, and writes the rules again.
func (ctl *Control) SwitchPaths(ctx context.Context, c registry.Client) error {
	a := api{c}
	refused := ctl.ToRefuse()
	// An adopted process may have another name than the processes that the driver starts.
	var hosts []string
	if host, err := ctl.hostname(); err == nil {
		hosts = []string{host, secondHostname(host)}
	}
	if p := ctl.Current(ctx); p.PID != 0 && !slices.Contains(hosts, hostnameOf(p)) {
		hosts = append(hosts, hostnameOf(p))
	}
	if at := slices.IndexFunc(hosts, func(host string) bool { return strings.ContainsAny(host, `'"\`) }); at >= 0 {
		return fmt.Errorf("Stalwart's host name is %q: remove the quotes and backslashes from it", hosts[at])
	}
	now, err := a.Singleton(ctx, registry.HTTP)
	if err != nil {
		return err
	}
	before := now.Inner("allowedEndpoints")
	var ours, others []any
	mine := make(map[string]bool)
	for _, service := range local.WebServices() { // also those that the config no longer lists
		for _, name := range hosts {
			condition := refusal(name, service)
			if mine[condition] = true; slices.Contains(refused, service) {
				ours = append(ours, map[string]any{"if": condition, "then": "404"})
			}
		}
	}
	match := before.Inner("match")
	for i := range len(match) {
		if r := match.Inner(strconv.Itoa(i)); !mine[r.Text("if")] {
			others = append(others, map[string]any(r))
		}
	}
	next := make(map[string]any)
	for i, r := range slices.Concat(ours, others) {
		next[strconv.Itoa(i)] = r
	}
	if len(match) == len(next) && (len(next) == 0 || reflect.DeepEqual(map[string]any(match), next)) {
		return nil
	}
	otherwise := cmp.Or(before.Text("else"), "200")
	// The driver assumes that stored settings are in effect. So check that a reload works
	// before writing anything.
	if err := a.Reload(ctx); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if err := a.Change(ctx, registry.HTTP, "singleton", object{"allowedEndpoints": object{"match": next, "else": otherwise}}); err != nil {
		return err
	}
	return a.Reload(ctx)
}

// separatePaths writes the rules for a new process: those of the listeners, and its own for a shared port.
func (ctl *Control) separatePaths(ctx context.Context, a api, all []local.Listener) error {
	if err := a.separateListeners(ctx, local.Refusals(all, ctl.Spec.Services)); err != nil || len(ctl.OnePort) == 0 {
		return err
	}
	return ctl.SwitchPaths(ctx, a.Client)
}

// separateListeners makes listeners refuse services, in the whole cluster. It does nothing if there are
// other rules than those of single processes. These may be the operator's.
func (a api) separateListeners(ctx context.Context, refusals []local.Refusal) error {
	if len(refusals) == 0 {
		return nil
	}
	now, err := a.Singleton(ctx, registry.HTTP)
	if err != nil {
		return err
	}
	before, match := now.Inner("allowedEndpoints"), make(object)
	for i := range len(before.Inner("match")) {
		rule := before.Inner("match").Inner(strconv.Itoa(i))
		if !strings.HasPrefix(rule.Text("if"), ofOneHost) {
			return nil
		}
		match[strconv.Itoa(i)] = rule
	}
	for _, r := range refusals {
		condition := fmt.Sprintf("listener == '%s' && %s", r.Listener, local.PathConditions[r.Service])
		match[strconv.Itoa(len(match))] = object{"if": condition, "then": "404"}
	}
	rules := object{"match": match, "else": cmp.Or(before.Text("else"), "200")}
	if err := a.Change(ctx, registry.HTTP, "singleton", object{"allowedEndpoints": rules}); err != nil {
		return err
	}
	// An error can be ignored, because each process reads the settings when it starts.
	_ = a.Reload(ctx)
	return nil
}
