package users

import (
	"context"
	"os"

	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Inspector is a mail server that adds its guard to the findings of `roster agent check`. It writes nothing.
type Inspector interface {
	InspectUsers(context.Context, Config, *filev1.DaemonCheck)
}

const unconfirmedHost = "its users are offline, because no member has confirmed this host since its boot; " +
	"fix: start the agent and a majority of the members, and do not reboot a node until `roster status` shows a leader"

// inspect adds the guard to the findings. Its lack is a fault only with `users` in force.
func inspect(ctx context.Context, in watch.Inspection, c *filev1.DaemonCheck) {
	by := v1.Grouping_GROUPING_OFF
	if own, can := mailserver.As[Inspector](in.Server); can && in.KeepsUsers {
		by = Grouping(in.Host.Dir)
		place := placeOf(in.Daemon)
		own.InspectUsers(ctx, place, c)
		if usergroup.On(by) || c.GetUserGuard().GetProven() {
			inspectPeerPorts(ctx, in.Host, c)
		}
		stored := ReadStored(place)
		inspectFence(ctx, in.Daemon, c, place, stored.Others)
		if stored.Unconfirmed {
			c.Faults = append(c.Faults, unconfirmedHost)
		}
	}
	if fault := usergroup.Fault(c.GetUserGuard(), by).String(); fault != "" {
		c.Faults = append(c.Faults, fault)
	}
}

// inspectPeerPorts adds a fault if Roster's rules should protect the peer ports, and do not. Only root can see them.
func inspectPeerPorts(ctx context.Context, h watch.Host, c *filev1.DaemonCheck) {
	if !h.ProtectPeerPorts || os.Geteuid() != 0 || OpenPeerPorts(h.Dir).InForce(ctx) {
		return
	}
	missing := diagnosis.Errorf("the agent's rules are missing; fix: install nftables, and run the agent as root")
	c.Notices = append(c.Notices, portsOpen(missing).Warning(usergroup.WarnPortsOpen))
}
