package stalwart

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart/acme"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Running is a Stalwart that accepts Roster's login. A command asks it, without a driver.
type Running struct {
	process local.Process
	client  registry.Client
	series  local.Series
}

// unopened returns a Stalwart that can only find its process and call it.
func unopened(c *filev1.StalwartConfig, services []*v1.ServiceClaim) *local.Stalwart {
	return &local.Stalwart{Config: c, Spec: daemon.Spec{Services: services}}
}

// Connect finds the Stalwart that serves these services, and tests the login. It changes nothing.
func Connect(ctx context.Context, c *filev1.StalwartConfig, services []*v1.ServiceClaim) (Running, error) {
	d := newDriver(unopened(c, services))
	p := d.local.FindForeign(0)
	series, err := d.control.Series(ctx, p)
	if err != nil {
		return Running{}, err
	}
	if series.IsRetired() {
		return Running{}, control.ErrRetired
	}
	a := d.local.API(p)
	return Running{p, a, series}, a.ReadStore(ctx)
}

// Process is zero if the process is not visible.
func (s Running) Process() procfs.ID { return s.process.ID }

// Series returns the series of the process.
func (s Running) Series() local.Series { return s.series }

// WhyNoPush returns why Roster must leave push as it is, or "".
func (s Running) WhyNoPush(ctx context.Context) (string, error) {
	return control.WhyNoPush(ctx, s.process, s.client)
}

// Renewals returns certificates that Stalwart renews itself.
func (s Running) Renewals(ctx context.Context) ([]acme.Renewal, error) {
	return control.Renewals(ctx, s.client)
}

// PlanTrust returns the steps that trust the balancers as proxies, and exempt them and the node.
func (s Running) PlanTrust(ctx context.Context, balancers, node []netip.Addr) ([]setup.Step, error) {
	return control.PlanTrust(ctx, s.client, balancers, node)
}

// PredatesTrust reports whether the process started before those steps gave Stalwart its first proxy.
func (s Running) PredatesTrust(ctx context.Context) (bool, error) {
	if s.process.PID == 0 {
		return false, nil
	}
	return control.PredatesTrust(ctx, s.process, s.client)
}

// MarkProxied sets `proxy_protocol` in c at the endpoints where a running Stalwart trusts a proxy.
func MarkProxied(ctx context.Context, c *filev1.DaemonConfig, services []*v1.ServiceClaim) error {
	st := unopened(c.GetStalwart(), services)
	return control.MarkProxied(ctx, st.API(st.FindForeign(0)), c.GetServices())
}

// ErrSettingsLeft means that Leave has ended Roster's processes, but could not undo its settings.
var ErrSettingsLeft = errors.New("Roster could not undo its settings in Stalwart")

// Leave undoes the settings that would limit a Stalwart under its own unit, and ends the processes that
// Roster started. stopped is true if one of them served. No agent may use the daemon's folder meanwhile.
// The settings come first, so that a lost store or a wrong password ends no session. Other faults of the
// API give ErrSettingsLeft, since they may be the reason to leave.
func Leave(ctx context.Context, spec daemon.Spec, c *filev1.StalwartConfig) (stopped bool, err error) {
	d, err := New(spec, c, false)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	p := d.local.Current(ctx)
	if d.control.IsRetired(ctx, p) { // it has none of those settings
		return p.Ours(), d.endRetired(ctx, p)
	}
	left := d.control.LiftLimits(ctx, p)
	canBeRepeated := p.PID != 0 && (errors.Is(left, admin.ErrStore) || errors.Is(left, admin.ErrRefused))
	if left != nil && (canBeRepeated || ctx.Err() != nil) {
		return false, fmt.Errorf("undo Roster's settings in Stalwart: %w", left)
	}
	if stopped = p.Ours(); stopped {
		err = d.Set(ctx, daemon.Set{})
	} else {
		err = d.control.StopExtras(ctx, nil)
	}
	if err == nil && left != nil {
		err = fmt.Errorf("%w: %s", ErrSettingsLeft, diagnosis.Of(left).Cause)
	}
	return stopped, err
}
