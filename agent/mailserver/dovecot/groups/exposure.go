package groups

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// The codes of the warnings about settings that fail clients, or give others the rights of a node.
const (
	warnNoLMTP           = "NO_LMTP"
	warnDistrustsPeer    = "DISTRUSTS_PEER"
	warnTrustsOthers     = "TRUSTS_OTHER_HOSTS"
	warnPasswordReadable = "DOVEADM_PASSWORD_READABLE"
)

// PeerPorts returns the number of ports for other nodes.
func PeerPorts() int { return peerPorts }

// Exposures returns those warnings for Dovecot's files. nodes has the addresses of the store's hosts, if they are known.
func (s *Server) Exposures(ctx context.Context, nodes []string) (all []*v1.Notice) {
	warn := func(code, text string) {
		all = append(all, &v1.Notice{Code: code, Text: "Warning: " + text, Advice: true})
	}
	disk := s.settingsOnDisk(ctx)
	if disk != nil && !slices.Contains(enabled(disk), "lmtp") {
		warn(warnNoLMTP, "other nodes cannot pass mail to this one; fix: add lmtp to `protocols`")
	}
	for _, node := range nodes {
		if err := judgePeer(disk, node); disk != nil && err != nil {
			warn(warnDistrustsPeer, err.Error())
		}
	}
	if wide := beyondNodes(trustedNetworks(disk), nodes); len(wide) > 0 && len(nodes) > 0 {
		warn(warnTrustsOthers, "login_trusted_networks has more than the nodes: "+strings.Join(wide, ", ")+
			". Clients from there, or behind a balancer there, can log in without TLS and choose their address; "+
			"fix: list only the single addresses of the nodes, and of your own webmail or director")
	}
	for _, path := range s.cfg.Conf.Files(ctx) {
		if holder := passwordFile(path); holder != "" && allMayRead(holder) {
			warn(warnPasswordReadable, "every account of this host can read doveadm_password in "+holder+", and so open all mailboxes; "+
				"fix: set a new one in a file of mode 0600, and name that file with `!include_try`")
		}
	}
	return all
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

var passwordLine = regexp.MustCompile(`(?m)^[ \t]*doveadm_password[ \t]*=[ \t]*(<?)[ \t]*([^\s#]+)`)

// passwordFile returns the file with the doveadm_password that a config file sets, or "".
func passwordFile(config string) string {
	text, _ := os.ReadFile(config) // then not every account can read it
	match := passwordLine.FindStringSubmatch(string(text))
	if match == nil {
		return ""
	}
	switch fromFile, value := match[1] != "", match[2]; {
	case strings.HasPrefix(value, "$ENV:"), strings.HasPrefix(value, "%{env:"):
		return ""
	case !fromFile:
		return config
	case filepath.IsAbs(value):
		return value
	default:
		return filepath.Join(filepath.Dir(config), value)
	}
}

// allMayRead reports whether the modes of a file and of its folders let every account read it.
func allMayRead(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	for needed := os.FileMode(0o004); path != filepath.Dir(path); path, needed = filepath.Dir(path), 0o001 {
		if info, err := os.Stat(path); err != nil || info.Mode()&needed == 0 {
			return false
		}
	}
	return true
}
