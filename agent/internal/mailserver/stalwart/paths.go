package stalwart

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// paths has the URL paths of the services that can share one Stalwart listener.
var paths = map[string]string{"jmap": "/jmap", "webdav": "/dav"}

// onePort reports whether JMAP and WebDAV have the same endpoints.
func onePort(services []*v1.ServiceClaim) bool {
	places := make(map[string][]string)
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			places[s.GetName()] = append(places[s.GetName()], fmt.Sprint(e.GetHost(), " ", e.GetPort()))
		}
		slices.Sort(places[s.GetName()])
	}
	return len(places["jmap"]) > 0 && slices.Equal(places["jmap"], places["webdav"])
}

// ClosesAlone reports whether Stalwart can refuse a service by its path,
// without a new process, while another service stays open on the same port.
func (d *Driver) ClosesAlone(service string) bool { return d.onePort && paths[service] != "" }

// openSharedPort opens both JMAP and WebDAV in the process's set if one of them is
// open and they share a port.
func (d *Driver) openSharedPort(want daemon.Set) {
	if d.onePort && max(want["jmap"], want["webdav"]) == daemon.Open {
		want["jmap"], want["webdav"] = daemon.Open, daemon.Open
	}
}

// opened returns the services whose path is not refused.
func (d *Driver) opened(services []string) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(services), func(s string) bool { return d.ClosesAlone(s) && d.want[s] != daemon.Open })
}

// rule allows (200) or refuses (404) the path of a service at a listener.
type rule struct{ listener, path, status string }

const pathRules = "http.allowed-endpoint."

// pathRules returns the path rules for the wanted set.
func (v v015) pathRules() (settings, error) {
	source, err := v.source()
	if err != nil {
		return nil, err
	}
	s, err := source.forRoster(v.spec.Services, v.opened(v.spec.Names()), true)
	maps.DeleteFunc(s, func(key, _ string) bool { return !strings.HasPrefix(key, pathRules) })
	return s, err
}

func (a api) pathRules(ctx context.Context) (s settings, ours bool, err error) {
	s, err = a.settings(ctx, url.Values{"prefixes": {pathRules + ",roster"}})
	return s, s[sourceKey] != "", err
}

func (v v015) refused(ctx context.Context, a api) ([]string, error) {
	now, ours, err := a.pathRules(ctx)
	if err != nil || !ours {
		return nil, err
	}
	rules, err := v.pathRules()
	var refused []string
	for service, path := range paths {
		for key, condition := range rules {
			rule, is := strings.CutSuffix(key, ".if")
			if is && strings.HasSuffix(condition, "'"+path+"')") && now[key] == condition && now[rule+".then"] != "200" {
				refused = append(refused, service)
			}
		}
	}
	return refused, err
}

// switchPaths changes the path rules of this node. It does nothing if the
// process uses the operator's own file, which has no such rules.
func (v v015) switchPaths(ctx context.Context, a api) error {
	now, ours, err := a.pathRules(ctx)
	if err != nil || !ours {
		return err
	}
	rules, err := v.pathRules()
	if err != nil {
		return err
	}
	var values [][2]string
	for key, value := range rules {
		if now[key] != value {
			values = append(values, [2]string{key, value})
		}
	}
	if len(values) == 0 {
		return nil
	}
	// The driver assumes that stored settings are in effect, so the write below must be
	// followed by a successful reload. Reload once first, to find errors in other
	// settings. Then ignore cancellation, so that a newer set cannot interrupt the change.
	if err := a.reload(ctx); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if err := a.insert(ctx, "", values); err != nil {
		return err
	}
	return a.reload(ctx)
}

// refusal returns the condition that makes one process of 0.16 refuse a path.
func refusal(host, path string) string {
	return fmt.Sprintf("system('node_hostname') == '%s' && starts_with(path, '%s')", host, path)
}

func (v v016) refused(ctx context.Context, a api) ([]string, error) {
	host := v.currentProcess(ctx).hostname()
	now, err := a.singleton(ctx, "x:Http")
	if err != nil {
		return nil, err
	}
	var refused []string
	match := now.inner("allowedEndpoints").inner("match")
	for service, path := range paths {
		for index := range match {
			if match.inner(index).text("if") == refusal(host, path) {
				refused = append(refused, service)
			}
		}
	}
	return refused, nil
}

// switchPaths changes this node's rules in the cluster's shared list. If two nodes write
// at the same time, one of them loses its rules. That node's agent notices the loss
// later, and writes the rules again.
func (v v016) switchPaths(ctx context.Context, a api) error {
	open := v.opened(v.spec.Names())
	// An adopted process may have another name than the processes that the driver starts.
	var hosts []string
	if host, err := v.hostname(); err == nil {
		hosts = []string{host, secondHostname(host)}
	}
	if p := v.currentProcess(ctx); p.PID != 0 && !slices.Contains(hosts, p.hostname()) {
		hosts = append(hosts, p.hostname())
	}
	if at := slices.IndexFunc(hosts, func(host string) bool { return strings.ContainsAny(host, `'"\`) }); at >= 0 {
		return fmt.Errorf("Stalwart's host name is %q: remove the quotes and backslashes from it", hosts[at])
	}
	now, err := a.singleton(ctx, "x:Http")
	if err != nil {
		return err
	}
	before := now.inner("allowedEndpoints")
	var ours, others []any
	mine := make(map[string]bool)
	for _, service := range slices.Sorted(maps.Keys(paths)) {
		for _, name := range hosts {
			condition := refusal(name, paths[service])
			if mine[condition] = true; !slices.Contains(open, service) {
				ours = append(ours, map[string]any{"if": condition, "then": "404"})
			}
		}
	}
	match := before.inner("match")
	for i := range len(match) {
		if r := match.inner(strconv.Itoa(i)); !mine[r.text("if")] {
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
	otherwise := cmp.Or(before.text("else"), "200")
	// The driver assumes that stored settings are in effect. So check that a reload works
	// before writing anything.
	if err := a.applySettings(ctx); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if err := a.change(ctx, "x:Http", "singleton", object{"allowedEndpoints": object{"match": next, "else": otherwise}}); err != nil {
		return err
	}
	return a.applySettings(ctx)
}
