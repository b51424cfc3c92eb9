package v016

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/process"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/proto/pause"
)

// managementListener begins the names of the listeners for management.
const managementListener = "roster-management-"

// prepareRole calls v.role with retries. Nodes that start at the same time try to create
// the same objects, and Stalwart refuses a duplicate name. The next attempt finds the
// objects that the other node created.
func (v *Series) prepareRole(ctx context.Context, a api, host string, i process.Instance) (name string, err error) {
	for tries := range 10 {
		if name, err = v.role(ctx, a, host, i); err == nil || !pause.For(ctx, pause.Doubled(20*time.Millisecond, time.Second, tries)) {
			break
		}
	}
	return name, err
}

// role gives a process a role of its own with all tasks, creates the listeners that it refers to,
// and returns the role's name.
func (v *Series) role(ctx context.Context, a api, host string, i process.Instance) (string, error) {
	all, err := a.listeners(ctx)
	if err != nil {
		return "", err
	}
	more, err := v.listenersToCreate(all)
	if err != nil {
		return "", err
	}
	for _, l := range more {
		bind := make(object)
		for _, address := range l.Bind {
			bind[address] = true
		}
		l.ID, err = a.create(ctx, "x:NetworkListener", object{"name": l.Name, "protocol": l.Protocol, "bind": bind, "useTls": true, "tlsImplicit": l.ImplicitTLS})
		if err != nil {
			return "", err
		}
		all = append(all, l)
	}
	if err := a.distrustProxies(ctx, all); err != nil {
		return "", err
	}
	if err := v.separatePaths(ctx, a, all); err != nil {
		return "", err
	}

	ids := make(object)
	for _, l := range all {
		if strings.HasPrefix(l.Name, managementListener) && l.Name != managementListener+i.Name {
			ids[l.ID] = true
		}
	}
	for _, l := range local.ClosedListeners(all, v.Spec.Services, i.Services) {
		ids[l.ID] = true
	}
	name := ownRole(host)
	want := object{"description": roleInForce, "tasks": roleTasks(nil), "listeners": object{"@type": "DisableSome", "listenerIds": ids}}
	old, err := a.role(ctx, name)
	if old != nil {
		return name, a.change(ctx, "x:ClusterRole", old.text("id"), want)
	}
	if want["name"] = name; err == nil {
		_, err = a.create(ctx, "x:ClusterRole", want)
	}
	return name, err
}

// distrustProxies gives the listeners for management a trusted network that matches nothing, if
// the cluster trusts loopback as a proxy. Otherwise they would expect a PROXY header.
func (a api) distrustProxies(ctx context.Context, all []local.Listener) error {
	system, err := a.singleton(ctx, "x:SystemSettings")
	trusted := false
	for text := range system.inner("proxyTrustedNetworks") {
		trusted = trusted || slices.ContainsFunc(admin.ParseNetwork(text), func(p netip.Prefix) bool { return p.Contains(netip.AddrFrom4([4]byte{127, 0, 0, 1})) })
	}
	for _, l := range all {
		if err == nil && trusted && strings.HasPrefix(l.Name, managementListener) {
			err = a.change(ctx, "x:NetworkListener", l.ID, object{"overrideProxyTrustedNetworks": object{noNetwork: true}})
		}
	}
	return err
}

// separatePaths makes each port serve only JMAP or only WebDAV. The rules apply to the
// whole cluster. It does nothing if path rules already exist. If both services share a
// port, it calls SwitchPaths instead.
func (v *Series) separatePaths(ctx context.Context, a api, all []local.Listener) error {
	if v.OnePort {
		return v.SwitchPaths(ctx, a.Client)
	}
	wanted := local.Rules(all, v.Spec.Services, v.Spec.Names())
	now, err := a.singleton(ctx, "x:Http")
	if err != nil || len(wanted) == 0 || len(now.inner("allowedEndpoints").inner("match")) > 0 {
		return err
	}
	match := make(object)
	for i, r := range wanted {
		match[strconv.Itoa(i)] = object{"if": fmt.Sprintf("listener == '%s' && starts_with(path, '%s')", r.Listener, r.Path), "then": r.Status}
	}
	if err := a.change(ctx, "x:Http", "singleton", object{"allowedEndpoints": object{"match": match, "else": "200"}}); err != nil {
		return err
	}
	// An error can be ignored, because each process reads the settings when it
	// starts.
	_ = a.applySettings(ctx)
	return nil
}

func (a api) listeners(ctx context.Context) ([]local.Listener, error) {
	objects, err := a.list(ctx, "x:NetworkListener")
	var found []local.Listener
	for _, o := range objects {
		found = append(found, local.Listener{ID: o.text("id"), Name: o.text("name"), Protocol: o.text("protocol"),
			ImplicitTLS: o.has("tlsImplicit"), Bind: slices.Sorted(maps.Keys(o.inner("bind")))})
	}
	return found, err
}

// role returns the role with a name, or nil.
func (a api) role(ctx context.Context, name string) (object, error) {
	roles, err := a.all(ctx, "x:ClusterRole", "name", "description", "tasks", "listeners")
	if at := slices.IndexFunc(roles, func(o object) bool { return o.text("name") == name }); at >= 0 {
		return roles[at], err
	}
	return nil, err
}

// performs reports whether a role has a task.
func (o object) performs(task string) bool {
	tasks := o.inner("tasks")
	named := tasks.inner("taskTypes").has(task)
	switch tasks.text("@type") {
	case "EnableAll":
		return true
	case "EnableSome":
		return named
	case "DisableSome":
		return !named
	}
	return false
}

// RereadRoles repairs a process of Roster 0.1.0. It may have started while another one wrote the default
// roles, and then refuses all users until it reads them again. After a failure, the next start corrects it.
func (v *Series) RereadRoles(ctx context.Context, p local.Process) {
	if a := v.api(p); a.applySettings(ctx) == nil {
		_, _ = a.create(ctx, "x:Action", object{"@type": "InvalidateCaches"})
	}
}
