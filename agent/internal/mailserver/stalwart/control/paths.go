package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"roster/agent/internal/mailserver/stalwart/local"
	"roster/agent/internal/mailserver/stalwart/registry"
)

// refusal returns the condition that makes one process refuse a path.
func refusal(host, path string) string {
	return fmt.Sprintf("system('node_hostname') == '%s' && starts_with(path, '%s')", host, path)
}

// Refused returns the services that a process refuses on the port of JMAP and WebDAV.
func (ctl *Control) Refused(ctx context.Context, c registry.Client) ([]string, error) {
	a := api{c}
	host := hostnameOf(ctl.Current(ctx))
	now, err := a.Singleton(ctx, registry.HTTP)
	if err != nil {
		return nil, err
	}
	var refused []string
	match := now.Inner("allowedEndpoints").Inner("match")
	for service, path := range local.Paths {
		for index := range match {
			if match.Inner(index).Text("if") == refusal(host, path) {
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
	open := ctl.Opened(ctl.Spec.Names())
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
	for _, service := range slices.Sorted(maps.Keys(local.Paths)) {
		for _, name := range hosts {
			condition := refusal(name, local.Paths[service])
			if mine[condition] = true; !slices.Contains(open, service) {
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
