// Package stalwartadmin names what a takeover needs of Stalwart's API. Stalwart's home
// sets its variables. It must not know configs or units.
package stalwartadmin

import (
	"context"
	"net/netip"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
	"roster/internal/setup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Server is a running Stalwart that accepts Roster's login.
type Server interface {
	// Process is zero if the process is not visible.
	Process() procfs.ID
	// WhyNoPush returns why Roster must leave push as it is, or "".
	WhyNoPush(context.Context) (string, error)
	// PlanTrust returns the steps that trust the balancers as proxies, and exempt them and the node.
	PlanTrust(ctx context.Context, balancers, node []netip.Addr) ([]setup.Step, error)
	// PredatesTrust reports whether the process started before those steps gave Stalwart its first proxy.
	PredatesTrust(context.Context) (bool, error)
}

var (
	// Connect finds the Stalwart that serves these services, and tests the login. It changes nothing.
	Connect func(context.Context, *filev1.StalwartConfig, []*v1.ServiceClaim) (Server, error)
	// Leave undoes the settings that would limit a Stalwart under its own unit, and ends the processes that
	// Roster started. stopped is true if one of them served. No agent may use the daemon's folder meanwhile.
	Leave func(context.Context, daemon.Spec, *filev1.StalwartConfig) (stopped bool, err error)
)
