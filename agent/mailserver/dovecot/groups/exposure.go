package groups

import (
	"context"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	v1 "roster/proto/roster/v1"
)

// The codes of the warnings about settings that fail clients, or give others the rights of a node.
const (
	warnDistrustsPeer = "DISTRUSTS_PEER"
	warnTrustsOthers  = "TRUSTS_OTHER_HOSTS"
	warnNFSTakesPorts = "NFS_MAY_TAKE_PORTS"
)

// PeerPorts returns the number of ports for other nodes.
func PeerPorts() int { return peerPorts }

// Exposures returns those warnings for Dovecot's files. nodes has the addresses of the store's hosts, if they are known.
func (s *Server) Exposures(ctx context.Context, nodes []string) (all []*v1.Notice) {
	warn := func(code, text string) {
		all = append(all, &v1.Notice{Code: code, Text: "Warning: " + text, Advice: true})
	}
	disk := s.settingsOnDisk(ctx)
	for _, node := range nodes {
		if err := judgePeer(disk, node); disk != nil && err != nil {
			warn(warnDistrustsPeer, err.Error())
		}
	}
	if wide := beyondNodes(trustedNetworks(disk), nodes); len(wide) > 0 && len(nodes) > 0 {
		warn(warnTrustsOthers, "login_trusted_networks has more than the nodes: "+strings.Join(wide, ", ")+
			". Clients from there, or behind a balancer there, can log in without TLS and choose their address; "+
			"fix: list only your own webmail or director, since Roster adds the nodes")
	}
	if last, _ := os.ReadFile(lastPortOfNFS); reachesMailPorts(string(last)) { // without NFS, there is no such file
		warn(warnNFSTakesPorts, "NFS can take port 993 or 995 while Dovecot is stopped, and Dovecot then cannot start; "+
			"fix: write `options sunrpc max_resvport=992` into /etc/modprobe.d/mail.conf, and reboot")
	}
	return all
}

// lastPortOfNFS has the highest port from which the kernel connects to an NFS server.
const lastPortOfNFS = "/proc/sys/sunrpc/max_resvport"

// reachesMailPorts reports whether the text of lastPortOfNFS includes the port of IMAP with TLS.
func reachesMailPorts(last string) bool {
	const imaps = 993
	port, err := strconv.Atoi(strings.TrimSpace(last))
	return err == nil && port >= imaps
}

// settingsOnDisk returns those of each protocol. Guard reports a config that cannot be read.
func (s *Server) settingsOnDisk(ctx context.Context) map[string]settings {
	s.guard.Lock()
	defer s.guard.Unlock()
	own, invalid := parseAddress(s.cfg.Address)
	in, err := s.find(ctx)
	if invalid != nil || err != nil {
		return nil
	}
	disk, _ := s.onDisk(ctx, in, own)
	return disk.settings
}

// trustedNetworks returns those of all protocols.
func trustedNetworks(all map[string]settings) (networks []string) {
	for _, set := range all {
		networks = append(networks, set.list("login_trusted_networks")...)
	}
	slices.Sort(networks)
	return slices.Compact(networks)
}

// beyondNodes returns the networks with an address that is neither a node's nor on loopback.
func beyondNodes(networks, nodes []string) (wide []string) {
	isNode := map[netip.Addr]bool{}
	for _, node := range nodes {
		if a, err := parseAddress(node); err == nil {
			isNode[a.Addr()] = true
		}
	}
	for _, network := range networks {
		text := strings.NewReplacer("[", "", "]", "").Replace(network)
		prefix, _ := netip.ParsePrefix(text)
		if single, err := netip.ParseAddr(text); err == nil {
			prefix = netip.PrefixFrom(single, single.BitLen())
		}
		other := prefix.Masked().Addr()
		for isNode[other] {
			other = other.Next()
		}
		if prefix.Contains(other) && !other.IsLoopback() {
			wide = append(wide, network)
		}
	}
	return wide
}
