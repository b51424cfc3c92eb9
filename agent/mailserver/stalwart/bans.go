package stalwart

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"roster/agent/mailserver/stalwart/control"
	"roster/internal/slice"
	"roster/internal/thishost"
	filev1 "roster/proto/roster/file/v1"
)

// Bans says whether Stalwart has banned, or can ban, this host's own addresses,
// from which the agent's probes come. A ban applies to all nodes and ports and
// does not expire.
type Bans struct {
	// Banned has the banned addresses of this host.
	Banned []netip.Addr
	// Exposed has the addresses that can be banned.
	Exposed []netip.Addr
	// Fix has shell commands that exempt the Exposed addresses from bans. The operator
	// runs the commands on this host.
	Fix []string
}

// Bans returns the ban status of this host's addresses. It changes nothing.
func (d *Driver) Bans(ctx context.Context) (Bans, error) {
	a := d.local.API(d.local.Current(ctx))
	allowed, blocked, err := control.Allowed(ctx, a)
	if err != nil {
		return Bans{}, fmt.Errorf("daemon %s: %w", d.local.Spec.Name, err)
	}
	var found Bans
	for _, ip := range thishost.Addresses() {
		has := func(p netip.Prefix) bool { return p.Contains(ip) }
		if slices.ContainsFunc(blocked, has) {
			found.Banned = append(found.Banned, ip)
		}
		if !slices.ContainsFunc(allowed, has) {
			found.Exposed = append(found.Exposed, ip)
		}
	}
	if len(found.Exposed) > 0 {
		found.Fix = slice.Map(control.Exempt(found.Exposed), a.Command)
	}
	return found, nil
}

// Inspect adds the ban status and advice about limits to the result of `roster agent check`.
func (d *Driver) Inspect(ctx context.Context, c *filev1.DaemonCheck) {
	bans, err := d.Bans(ctx)
	if err != nil {
		c.Faults = append(c.Faults, err.Error())
	}
	c.Banned, c.Bannable = slice.Map(bans.Banned, netip.Addr.String), slice.Map(bans.Exposed, netip.Addr.String)
	c.Exempt = bans.Fix
	if advice := d.control.BalancerLimit(ctx, d.local.API(d.local.Current(ctx))); advice != nil {
		c.Notices = append(c.Notices, advice)
	}
}
