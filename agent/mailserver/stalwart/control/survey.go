package control

import (
	"cmp"
	"context"
	"strings"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
)

// Survey is what the settings say about a Stalwart that does not run.
type Survey struct {
	Listeners []local.Listener
	// Proxied says for each port whether it trusts a proxy. Port 0 has what a new listener inherits.
	Proxied map[uint32]bool
	// Domain is the default domain, or "" if there is none.
	Domain string
	// HasCoordinator is true if the processes tell each other of changes. With HasRedis, they can.
	HasCoordinator, HasRedis bool
}

// Survey tries a start as TryStart does, and reads the settings. It creates no login.
func (ctl *Control) Survey(ctx context.Context) (s Survey, err error) {
	err = ctl.trial(ctx, local.Process{}, func(ctx context.Context, a api) (err error) {
		if s.Listeners, err = a.listeners(ctx); err != nil {
			return err
		}
		if s.Proxied, err = a.proxiedPorts(ctx); err != nil {
			return err
		}
		if s.HasCoordinator, err = a.HasCoordinator(ctx); err != nil {
			return err
		}
		domain, _, err := a.Domain(ctx, "")
		memory, err2 := a.Singleton(ctx, registry.InMemoryStore)
		s.Domain, s.HasRedis = domain.Text("name"), strings.HasPrefix(memory.Text("@type"), "Redis")
		return cmp.Or(err, err2)
	})
	return s, err
}

// CreateLogin gives Roster its login in a Stalwart that does not run.
func (ctl *Control) CreateLogin(ctx context.Context) error {
	return ctl.withAPI(ctx, local.Process{}, func(a api) error {
		_, err := ctl.ensureLogin(ctx, a, false)
		return err
	})
}

// CoordinateByRedis makes the in-memory store the coordinator of a Stalwart that does not run.
func (ctl *Control) CoordinateByRedis(ctx context.Context) error {
	return ctl.withAPI(ctx, local.Process{}, func(a api) error {
		return a.Change(ctx, registry.Coordinator, "singleton", object{"@type": "Default"})
	})
}
