package virtual

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"roster/agent"
	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/health/check"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// combined is the driver of one process with several services, as Stalwart is. They crash and hang
// together, and have one check.
type combined []*mailDaemon

var (
	_ daemon.SessionEnder = combined{}
	_ daemon.Watcher      = combined{}
	_ gate.Refuser        = combined{}
)

const combinedName = "mail"

// isCombined reports whether a service shares its process.
func (d *mailDaemon) isCombined() bool {
	return d.h.w.story.Cluster.Combined && d.store() != "" && !story.IsTask(d.service)
}

// siblings returns the services of its process, with itself.
func (d *mailDaemon) siblings() []*mailDaemon {
	if !d.isCombined() {
		return []*mailDaemon{d}
	}
	return d.h.combined()
}

// runningSibling returns another service for which its process runs, or nil.
func (d *mailDaemon) runningSibling() *mailDaemon {
	for _, s := range d.siblings() {
		if s != d && s.running {
			return s
		}
	}
	return nil
}

// suffers reports whether its process has a fault, which a step has named for any of its services.
func (d *mailDaemon) suffers(of func(service string) fault) bool {
	return slices.ContainsFunc(d.siblings(), func(s *mailDaemon) bool { return d.h.has(of(s.service)) })
}

func (h *host) combined() combined { return slice.Filter(h.daemons, (*mailDaemon).isCombined) }

// pid returns the process, or 0 if none runs. The world is locked.
func (c combined) pid() int64 {
	for _, d := range c {
		if d.running {
			return d.pid
		}
	}
	return 0
}

// note records a fact for each service.
func (c combined) note(kind judge.Kind) {
	for _, d := range c {
		d.h.w.log.note(judge.Fact{Kind: kind, Node: d.h.ID, Service: d.service, Store: d.store()})
	}
}

// addTo adds the daemon to the config of an agent.
func (c combined) addTo(cfg *agent.Config) {
	config := c[0].config()
	config.Name = combinedName
	for _, d := range c[1:] {
		config.Services = append(config.Services, d.config().GetServices()...)
	}
	cfg.Daemons = append(cfg.Daemons, config)
	cfg.Drivers[combinedName] = c
	if c[0].h.w.story.Has(story.Deafen) {
		cfg.Drivers[combinedName] = &subscribing{combined: c}
	}
}

// CheckParts gives the daemon a default check. Those with one service have the check of a driver.
func (c combined) CheckParts() []checkpart.Part {
	try := func(ctx context.Context, _ checkpart.Attempt) error { return c[0].check(ctx) }
	parts := []checkpart.Part{{Name: checkpart.UserLookup, Try: try, StallAfter: check.QuickStall}}
	if c[0].h.w.story.Has(story.FailSessions) {
		parts = append(parts, c.clientParts()...)
	}
	return parts
}

// LastServed shows the agent that clients work.
func (c combined) LastServed(context.Context) time.Time {
	c[0].h.enter()
	defer c[0].h.w.mu.Unlock()
	if slices.ContainsFunc(c, func(d *mailDaemon) bool { return d.state() == judge.Works && !d.lacksStore() }) {
		return time.Now()
	}
	return time.Time{}
}

func (c combined) Set(ctx context.Context, want daemon.Set) (err error) {
	for _, d := range c {
		err = errors.Join(err, driver{d}.Set(ctx, want))
	}
	return err
}

func (c combined) Observe(ctx context.Context) (daemon.Observation, error) {
	all := daemon.Observation{Services: map[string]daemon.Service{}}
	for _, d := range c {
		one, err := driver{d}.Observe(ctx)
		if err != nil {
			return all, err
		}
		all.Running = all.Running || one.Running
		all.Adoptable = all.Adoptable || one.Adoptable
		all.Crashed = all.Crashed || one.Crashed
		all.PID = max(all.PID, one.PID)
		maps.Copy(all.Services, one.Services)
	}
	return all, nil
}

func (c combined) EndSessions(ctx context.Context, service string, most int) error {
	return driver{c[0].h.daemon(service)}.EndSessions(ctx, service, most)
}

func (c combined) Refuse(ctx context.Context, want daemon.Set, lasts time.Duration) (map[string][]*v1.Endpoint, error) {
	all := map[string][]*v1.Endpoint{}
	for _, d := range c {
		one, err := driver{d}.Refuse(ctx, want, lasts)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, one)
	}
	return all, nil
}

func (c combined) Ended() <-chan struct{} {
	for _, d := range c {
		if ended := (driver{d}).Ended(); ended != nil {
			return ended
		}
	}
	return nil
}

func (combined) Close() error { return nil }
