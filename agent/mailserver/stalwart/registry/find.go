package registry

import (
	"cmp"
	"context"
	"slices"
)

// ReadStore makes Stalwart read its database, past all caches.
func (c Client) ReadStore(ctx context.Context) error {
	return c.Invoke(ctx, ClusterNode.Method("get"), Object{"ids": nil, "properties": []string{"id"}}, &Object{})
}

// Role returns the role of processes that has a name, or nil.
func (c Client) Role(ctx context.Context, name string) (Object, error) {
	roles, err := c.All(ctx, ClusterRole)
	if at := slices.IndexFunc(roles, func(o Object) bool { return o.Text("name") == name }); at >= 0 {
		return roles[at], err
	}
	return nil, err
}

// Domain returns the domain with a name, or the default domain if name is empty. If there is
// none, it returns any domain or nil, and exact is false.
func (c Client) Domain(ctx context.Context, name string) (domain Object, exact bool, err error) {
	system, err := c.Singleton(ctx, System)
	if err != nil {
		return nil, false, err
	}
	domains, err := c.All(ctx, Domain)
	if err != nil || len(domains) == 0 {
		return nil, false, err
	}
	at := slices.IndexFunc(domains, func(o Object) bool {
		return o.Text("name") == name || name == "" && o.Text("id") == system.Text("defaultDomainId")
	})
	return domains[max(at, 0)], at >= 0, nil
}

// HasCoordinator reports whether the processes of this store tell each other of changes.
func (c Client) HasCoordinator(ctx context.Context) (bool, error) {
	coordinator, err := c.Singleton(ctx, Coordinator)
	return cmp.Or(coordinator.Text("@type"), "Disabled") != "Disabled", err
}
