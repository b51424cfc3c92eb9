package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"roster/client/identity"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// The uses of the tokens that `init --start` creates. A cluster has up to five members.
const (
	firstMemberUses = 4
	firstAgentUses  = 200
)

// createAndStart creates and starts the first member of a cluster with its own authority, and prints the
// commands with which other hosts join. chosen means that the operator has given the member's address.
func (f *initFlags) createAndStart(ctx context.Context, sh *shell, profile v1.TimingProfile, chosen bool) error {
	made, err := f.agent.around(ctx, "", func() (raftnode.Identity, error) {
		made, err := f.create(sh, profile)
		if err != nil {
			return made, err
		}
		admin := identity.In(authority.RootFolder(defaultData))
		sh.becomeAdmin(made, admin, false)
		sh.connect.Only(made.Address, admin)
		_, err = startMemberUnit(ctx, sh, made)
		return made, clusterExists(err)
	})
	if err != nil {
		return err
	}
	join := tokenCommand(identity.Member)
	if chosen {
		host := shortHostName()
		join += fmt.Sprintf(` --address "%s" --raft-address "%s"`, addressLike(made.Address, host), addressLike(made.RaftAddress, host))
	}
	if f.agent.wanted {
		join += " --agent"
	}
	result := memberFolder(f.place.dir, made)
	if err := printJoinSteps(ctx, sh, result, join); err != nil {
		return clusterExists(err)
	}
	return sh.printData(result)
}

// clusterExists adds the fix to an error that came after the cluster was created. It returns nil for nil.
func clusterExists(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w\n  fix: the cluster exists, so do not repeat `roster init`. Correct the cause, and run `systemctl enable --now %s`. "+
		"Then get tokens with `roster token create member` and `roster token create agent`", err, memberUnit)
}

// printJoinSteps creates a token for members and one for agents. It prints their commands, and adds them
// to the result. join is the command for members.
func printJoinSteps(ctx context.Context, sh *shell, first *filev1.MemberFolder, join string) error {
	link, err := sh.connect.Open()
	if err != nil {
		return err
	}
	defer link.Close()
	members, err := createToken(ctx, sh, link, identity.Member, firstMemberUses, tokenLifetime)
	if err != nil {
		return err
	}
	agents, err := createToken(ctx, sh, link, identity.Agent, firstAgentUses, tokenLifetime)
	if err != nil {
		return err
	}
	first.MemberToken, first.AgentToken = &members.Token, &agents.Token
	first.JoinCommand = new(withToken(members.GetToken(), join))
	first.AgentJoinCommand = new(withToken(agents.GetToken(), tokenCommand(identity.Agent)))
	sh.printProse("\nThe two tokens are secret, and work until %s. The first gives full control of the cluster: "+
		"`roster token revoke %s` ends it earlier.", word.Time(members.GetExpireTime()), members.GetId())
	if sh.format == view.AsTable { // otherwise they would go to stderr, which scripts log
		sh.printNext("Next, add members. On two or four other hosts, run:", first.GetJoinCommand())
		sh.printNext("Then, on each mail host that is not a node yet:", first.GetAgentJoinCommand())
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
