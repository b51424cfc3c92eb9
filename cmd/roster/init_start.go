package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// The uses of the tokens that `init --start` creates. A cluster has up to five members.
const (
	firstMemberUses = 4
	firstAgentUses  = 200
)

// startFirst starts the first member of a cluster with its own authority, and prints the commands with
// which other hosts join.
func startFirst(ctx context.Context, sh *shell, place memberFlags, made raftnode.Identity) error {
	admin := identity.In(authority.AdminFolder(defaultData))
	sh.becomeAdmin(made, admin, false)
	sh.connect.Only(made.Address, admin)
	link, err := sh.connect.Open()
	if err != nil {
		return err
	}
	defer link.Close()
	result := memberFolder(place.dir, made)
	if _, err = startMemberUnit(ctx, sh, link, made); err == nil {
		err = printJoinSteps(ctx, sh, link, result)
	}
	if err != nil {
		return fmt.Errorf("%w\n  fix: the cluster exists, so do not repeat `roster init`. Correct the cause, and run `systemctl enable --now %s`. "+
			"Then get tokens with `roster token create member` and `roster token create agent`", err, memberUnit)
	}
	return sh.printData(result)
}

// printJoinSteps creates a token for members and one for agents. It prints their commands, and adds them
// to the result.
func printJoinSteps(ctx context.Context, sh *shell, link *connect.Link, first *filev1.MemberFolder) error {
	members, err := createToken(ctx, sh, link, identity.Member, firstMemberUses, tokenLifetime)
	if err != nil {
		return err
	}
	agents, err := createToken(ctx, sh, link, identity.Agent, firstAgentUses, tokenLifetime)
	if err != nil {
		return err
	}
	first.MemberToken, first.AgentToken = &members.Token, &agents.Token
	host := shortHostName()
	first.JoinCommand = new(withToken(members.GetToken(), joinCommand(addressLike(first.GetAddress(), host), addressLike(first.GetRaftAddress(), host))))
	first.AgentJoinCommand = new(withToken(agents.GetToken(), tokenCommand(identity.Agent)))
	sh.printProse("\nThe two tokens are secret, and work until %s. The first gives full control of the cluster: "+
		"`roster token revoke %s` ends it earlier.", word.Time(members.GetExpireTime()), members.GetId())
	if sh.format == view.AsTable { // otherwise they would go to stderr, which scripts log
		sh.printNext("Next, add members. On two or four other hosts, run:", first.GetJoinCommand())
		sh.printNext("Then, on each mail host:", first.GetAgentJoinCommand())
	}
	return nil
}

// addressLike returns text that the shell of another host expands to its own address. That has the port
// and the form of the first member's address, whose host has the short name hostName.
func addressLike(address, hostName string) string {
	host, port, _ := net.SplitHostPort(address) // the flags were validated
	if ip, err := netip.ParseAddr(host); err == nil {
		// Of a host's addresses, this is the one from which it reaches the first member.
		return net.JoinHostPort(`$(ip route get `+ip.WithZone("").String()+` | grep -oP 'src \K\S+')`, port)
	}
	if label, _, _ := strings.Cut(host, "."); strings.EqualFold(label, hostName) {
		return "$(hostname -s)" + strings.TrimPrefix(address, label)
	}
	return "$(hostname -f):" + port
}
