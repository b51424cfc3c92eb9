package stalwart

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/stalwartadmin"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func init() { stalwartadmin.Connect, stalwartadmin.Leave = connect, leave }

// runningServer is a Stalwart that a command asks, without a driver.
type runningServer struct {
	process serverProcess
	api     api
	is016   bool
}

// unopened returns a Foreign that can only find its process and call it.
func unopened(c *filev1.StalwartConfig, services []*v1.ServiceClaim) Foreign {
	return Foreign{d: &Driver{config: c, spec: daemon.Spec{Services: services}, apis: make(apis)}}
}

func connect(ctx context.Context, c *filev1.StalwartConfig, services []*v1.ServiceClaim) (stalwartadmin.Server, error) {
	f := unopened(c, services)
	s := runningServer{process: f.find(0)}
	s.api = f.d.api(s.process)
	v, err := f.d.versionAt(ctx, s.api)
	if err != nil {
		return nil, err
	}
	_, s.is016 = v.(v016)
	return s, v.check(ctx, s.api)
}

func (s runningServer) Process() procfs.ID { return s.process.ID }

func (s runningServer) WhyNoPush(ctx context.Context) (string, error) {
	if s.process.Environment(shardVariable) != "" {
		return "you have set " + shardVariable, nil
	}
	if has, err := s.api.hasCoordinator(ctx); !has {
		return "Stalwart has no coordinator", err
	}
	return "", nil
}
