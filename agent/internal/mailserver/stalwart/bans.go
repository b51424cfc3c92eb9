package stalwart

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"roster/internal/host/samehost"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

// request is one call of the management API.
type request struct {
	method, path string
	body         any
}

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
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	var allowed, blocked []netip.Prefix
	if err == nil {
		allowed, blocked, err = v.allowed(ctx, a)
	}
	if err != nil {
		return Bans{}, fmt.Errorf("daemon %s: %w", d.spec.Name, err)
	}
	var found Bans
	for _, ip := range samehost.Own() {
		has := func(p netip.Prefix) bool { return p.Contains(ip) }
		if slices.ContainsFunc(blocked, has) {
			found.Banned = append(found.Banned, ip)
		}
		if !slices.ContainsFunc(allowed, has) {
			found.Exposed = append(found.Exposed, ip)
		}
	}
	if len(found.Exposed) > 0 {
		found.Fix = slice.Map(v.exempt(found.Exposed), a.command)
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
	if advice := d.balancerLimit(ctx); advice != nil {
		c.Notices = append(c.Notices, advice)
	}
}

// command returns a request as a shell command. curl asks for the password.
func (a api) command(r request) string {
	line := []string{"curl", "-u", a.user, a.base + r.path}
	if strings.HasPrefix(a.base, "https:") {
		line = append(line, "--insecure") // the certificate is not for the address of this host
	}
	if r.body != nil {
		text, _ := json.Marshal(r.body)
		line = append(line, "--json", "'"+string(text)+"'")
	}
	return strings.Join(line, " ")
}

// network parses an address or a network. It returns nothing for other text.
func network(text string) []netip.Prefix {
	if p, err := netip.ParsePrefix(text); err == nil {
		return []netip.Prefix{p}
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return []netip.Prefix{netip.PrefixFrom(ip, ip.BitLen())}
	}
	return nil
}
