package control

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/proto/pause"
)

// managementListener begins the names of the listeners for management.
const managementListener = "roster-management-"

// prepareRole calls role with retries. Nodes that start at the same time try to create
// the same objects, and Stalwart refuses a duplicate name. The next attempt finds the
// objects that the other node created.
func (ctl *Control) prepareRole(ctx context.Context, a api, next start) (name string, err error) {
	for tries := range 10 {
		if name, err = ctl.role(ctx, a, next); err == nil || errors.Is(err, registry.ErrUnknown) || !pause.For(ctx, pause.Doubled(20*time.Millisecond, time.Second, tries)) {
			break
		}
	}
	return name, err
}

// role gives a process a role of its own, creates the listeners that it refers to,
// and returns the role's name.
func (ctl *Control) role(ctx context.Context, a api, next start) (string, error) {
	all, err := a.listeners(ctx)
	if err != nil {
		return "", err
	}
	more, err := ctl.listenersToCreate(all)
	if err != nil {
		return "", err
	}
	for _, l := range more {
		if l.ID, err = a.createListener(ctx, next.series, l); err != nil {
			return "", err
		}
		all = append(all, l)
	}
	if err := a.distrustProxies(ctx, all); err != nil {
		return "", err
	}
	if err := ctl.separatePaths(ctx, a, all); err != nil {
		return "", err
	}

	ids := make(object)
	for _, l := range all {
		if strings.HasPrefix(l.Name, managementListener) && l.Name != managementListener+next.Name {
			ids[l.ID] = true
		}
	}
	for _, l := range local.ClosedListeners(all, ctl.Spec.Services, next.Services) {
		ids[l.ID] = true
	}
	name := ownRole(next.host)
	want := servingRole(ids, next.leavesIndexing)
	old, err := a.Role(ctx, name)
	if old != nil {
		return name, a.Change(ctx, registry.ClusterRole, old.Text("id"), want)
	}
	if want["name"] = name; err == nil {
		_, err = a.Create(ctx, registry.ClusterRole, want)
	}
	return name, err
}

// servingRole returns the role of a serving process that leaves some listeners closed.
func servingRole(closed object, leavesIndexing bool) object {
	return object{"description": roleInForce, "tasks": roleTasks(nil, leavesIndexing), "listeners": object{"@type": "DisableSome", "listenerIds": closed}}
}

// createListener creates a listener, and returns its id.
func (a api) createListener(ctx context.Context, series local.Series, l local.Listener) (string, error) {
	implicitTLS := "implicitTls"
	if series == local.V016 {
		implicitTLS = registry.Listener.FormerName(implicitTLS)
	}
	bind := make(object)
	for _, address := range l.Bind {
		bind[address] = true
	}
	return a.Create(ctx, registry.Listener, object{"name": l.Name, "protocol": l.Protocol, "bind": bind, "useTls": true, implicitTLS: l.ImplicitTLS})
}

// distrustProxies gives the listeners for management a trusted network that matches nothing, if
// the cluster trusts loopback as a proxy. Otherwise they would expect a PROXY header.
func (a api) distrustProxies(ctx context.Context, all []local.Listener) error {
	system, err := a.Singleton(ctx, registry.System)
	trusted := false
	for text := range system.Inner("proxyTrustedNetworks") {
		trusted = trusted || slices.ContainsFunc(admin.ParseNetwork(text), func(p netip.Prefix) bool { return p.Contains(netip.AddrFrom4([4]byte{127, 0, 0, 1})) })
	}
	for _, l := range all {
		if err == nil && trusted && strings.HasPrefix(l.Name, managementListener) {
			err = a.Change(ctx, registry.Listener, l.ID, object{"overrideProxyTrustedNetworks": object{noNetwork: true}})
		}
	}
	return err
}

func (a api) listeners(ctx context.Context) ([]local.Listener, error) {
	objects, err := a.List(ctx, registry.Listener)
	var found []local.Listener
	for _, o := range objects {
		found = append(found, local.Listener{ID: o.Text("id"), Name: o.Text("name"), Protocol: o.Text("protocol"),
			ImplicitTLS: o.Has("implicitTls"), Bind: slices.Sorted(maps.Keys(o.Inner("bind")))})
	}
	return found, err
}

// performs reports whether a role has a task.
func performs(role object, task string) bool {
	tasks := role.Inner("tasks")
	named := tasks.Inner("taskTypes").Has(task)
	switch tasks.Text("@type") {
	case "EnableAll":
		return true
	case "EnableSome":
		return named
	case "DisableSome":
		return !named
	}
	return false
}
