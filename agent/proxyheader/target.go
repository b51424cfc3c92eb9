package proxyheader

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/mailserver/setup"
	"roster/internal/slice"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// opensWithin is how long a daemon may take to open its new ports after a reload.
const opensWithin = 30 * time.Second

// target is a daemon whose ports with the header Roster sets up.
type target struct {
	config *filev1.DaemonConfig
	spec   daemon.Spec
	opener mailserver.HeaderOpener
	ports  []mailserver.HeaderPort
}

func targetOf(d *filev1.DaemonConfig) (_ target, needsPorts bool) {
	claims := config.Claims(config.Config{Daemons: []*filev1.DaemonConfig{d}}, nil).GetServices()
	spec := daemon.Spec{Name: config.NameOf(d), Services: claims}
	opener, can := mailserver.As[mailserver.HeaderOpener](known.Server(mailserver.Daemon{Config: d, Spec: spec}))
	ports := portsFor(claims)
	return target{config: d, spec: spec, opener: opener, ports: ports}, can && len(ports) > 0
}

// unclaimed returns the ports that the agent's config lacks.
func (t target) unclaimed() []mailserver.HeaderPort {
	return slice.Filter(t.ports, func(p mailserver.HeaderPort) bool {
		return !slices.ContainsFunc(t.spec.Endpoints(nil), func(e *v1.Endpoint) bool {
			return e.GetService() == p.For.GetService() && e.GetHost() == p.For.GetHost() && e.GetPort() == p.Number
		})
	})
}

// takesHeader reports whether the agent's config has one of the ports.
func (t target) takesHeader() bool { return len(t.unclaimed()) < len(t.ports) }

func (t target) runs() bool { return len(listening(t.spec.Endpoints(nil))) > 0 }

func (t target) state(ctx context.Context) (mailserver.HeaderState, error) {
	state, err := t.opener.HeaderNow(ctx)
	state.Unloaded = state.Unloaded && t.runs()
	return state, err
}

// change has the steps that a daemon still needs.
type change struct {
	steps   []setup.Step
	version v1.ProxyProtocol
	// reloads is true if the last step reloads the daemon.
	reloads bool
}

func (t target) plan(ctx context.Context, state mailserver.HeaderState, balancers []netip.Addr) (change, error) {
	if len(config.Commands(t.config)["apply"]) > 0 {
		return change{}, errors.New("its command `apply` would not open and close the new ports\n  fix: add them yourself, as docs/operate/traffic.md says")
	}
	own, err := t.opener.PlanHeader(ctx, mailserver.HeaderWish{Ports: t.ports, Balancers: balancers})
	if err != nil {
		return change{}, err
	}
	edits := len(own.Edits) > 0
	// An earlier attempt may have opened all ports, so that the edits only change the balancers.
	areOwn := len(state.Balancers) > 0 && closedPort(t.ports) == 0
	if err := checkFree(t.ports, t.unclaimed(), edits && !areOwn); err != nil {
		return change{}, err
	}
	c := change{steps: slices.Concat(own.Guard, own.Edits), version: own.Version}
	c.reloads = t.runs() && (edits || state.Unloaded || closedPort(t.ports) != 0)
	if c.reloads {
		c.steps = append(c.steps, setup.Step{Text: own.Reload.Text, Do: func(ctx context.Context) error {
			if err := own.Reload.Do(ctx); err != nil {
				return err
			}
			return awaitOpen(ctx, t.ports)
		}})
	}
	return c, nil
}

// listening returns the ports of some endpoints that are open.
func listening(endpoints []*v1.Endpoint) []uint32 {
	all, _ := sockets.All(sockets.Listening) // without the list, no port counts as open
	open := slice.Filter(endpoints, func(e *v1.Endpoint) bool { return len(sockets.Among(all, []*v1.Endpoint{e})) > 0 })
	return slice.Map(open, (*v1.Endpoint).GetPort)
}

// closedPort returns the first of some ports that is not open, or 0.
func closedPort(ports []mailserver.HeaderPort) uint32 {
	open := listening(slice.Map(ports, endpointAt))
	for _, p := range ports {
		if !slices.Contains(open, p.Number) {
			return p.Number
		}
	}
	return 0
}

func awaitOpen(ctx context.Context, ports []mailserver.HeaderPort) error {
	ctx, cancel := context.WithTimeout(ctx, opensWithin)
	defer cancel()
	for closedPort(ports) != 0 {
		if !pause.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("the daemon has not opened port %d; its log has the cause", closedPort(ports))
		}
	}
	return nil
}
