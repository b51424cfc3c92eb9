package stalwart

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Running is a Stalwart that accepts Roster's login. A command asks it, without a driver.
type Running struct {
	process serverProcess
	api     api
	is016   bool
}

// unopened returns a Foreign that can only find its process and call it.
func unopened(c *filev1.StalwartConfig, services []*v1.ServiceClaim) Foreign {
	return Foreign{d: &Driver{config: c, spec: daemon.Spec{Services: services}, apis: make(apis)}}
}

// Connect finds the Stalwart that serves these services, and tests the login. It changes nothing.
func Connect(ctx context.Context, c *filev1.StalwartConfig, services []*v1.ServiceClaim) (Running, error) {
	f := unopened(c, services)
	s := Running{process: f.find(0)}
	s.api = f.d.api(s.process)
	v, err := f.d.versionAt(ctx, s.api)
	if err != nil {
		return Running{}, err
	}
	_, s.is016 = v.(v016)
	return s, v.check(ctx, s.api)
}

// Process is zero if the process is not visible.
func (s Running) Process() procfs.ID { return s.process.ID }

// WhyNoPush returns why Roster must leave push as it is, or "".
func (s Running) WhyNoPush(ctx context.Context) (string, error) {
	if s.process.Environment(shardVariable) != "" {
		return "you have set " + shardVariable, nil
	}
	if has, err := s.api.hasCoordinator(ctx); !has {
		return "Stalwart has no coordinator", err
	}
	return "", nil
}
