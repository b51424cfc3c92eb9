package agent

import (
	"context"

	"roster/agent/internal/watch/users"
	"roster/agent/internal/watch/users/peerports"
	filev1 "roster/proto/roster/file/v1"
)

// admitPeers returns the value of users.Config.Admit.
func (a *Agent) admitPeers(c users.Config) func(context.Context, []string) error {
	if !a.cfg.peers.ProtectPorts {
		return nil
	}
	table := peerports.Open(a.cfg.Dir)
	return func(ctx context.Context, addresses []string) error {
		// An agent that may not act closes no port. But it keeps existing rules current, or they would refuse a new node.
		if !c.Acts() && !table.Saved() {
			return nil
		}
		return table.Admit(ctx, c.Address, c.Ports, addresses)
	}
}

// forgetPeerPorts removes the rules of an earlier config.
func (a *Agent) forgetPeerPorts(ctx context.Context) {
	if a.cfg.peers.ProtectPorts {
		return
	}
	if err := peerports.Open(a.cfg.Dir).Remove(ctx); err != nil {
		a.log.Warn("the old rules of protect_peer_ports stay, and refuse new nodes", "error", err)
	}
}

// inspectPeerPorts warns if Roster's rules do not protect the peer ports.
func (a *Agent) inspectPeerPorts(ctx context.Context, c *filev1.DaemonCheck, place users.Config) {
	fix := "write `protect_peer_ports: true` in the agent's config, unless your firewall admits only the nodes"
	if a.cfg.peers.ProtectPorts {
		if peerports.Open(a.cfg.Dir).InForce(ctx) {
			return
		}
		fix = "install nftables, reload the agent, activate its node, and check again as root"
	}
	advise(c, users.WarnPortsOpen, "Warning: any host may reach its peer ports, which begin at "+place.Address+
		". One of them accepts mail without a login; fix: "+fix)
}
