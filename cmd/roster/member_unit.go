package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"syscall"

	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// checkUnit returns an error if --start cannot start the package's unit. It changes nothing.
func (p *memberFlags) checkUnit(ctx context.Context, sh *shell) error {
	if !p.start {
		return nil
	}
	if abs, _ := filepath.Abs(p.dir); abs != defaultData {
		return exit.Usagef("--start starts the unit %s, which uses the folder %s\n  fix: leave out --data or --start", memberUnit, defaultData)
	}
	if !sh.connect.Files.IsZero() {
		return exit.Usagef("--start does not pass --ca, --cert and --key on to the unit\n  fix: leave out --start; the command then says how to start the member")
	}
	return memberUnit.checkHost(ctx, "leave out --start")
}

// checkPorts returns an error if --start would find a port of the member in use.
func (p *memberFlags) checkPorts() error {
	if !p.start {
		return nil
	}
	if _, err := raftnode.Load(p.dir); err == nil {
		return nil // the command is repeated, and the member itself may have the ports
	}
	return errors.Join(checkPortFree("--address", p.address), checkPortFree("--raft-address", p.raftAddress))
}

// checkPortFree returns an error if a program listens at an address. Other errors do not count, since the
// unit's flags may let the member listen elsewhere.
func checkPortFree(flag, address string) error {
	listener, err := net.Listen("tcp", address)
	if err == nil {
		return listener.Close()
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%s %s is in use\n  fix: choose another port, or stop the program that `ss -ltnp` shows", flag, address)
	}
	return nil
}

// startMemberUnit enables and starts the member's unit, and waits until the member votes and root is an admin.
// It returns the number of voters. It may be called again.
func startMemberUnit(ctx context.Context, sh *shell, member raftnode.Identity) (voters int, err error) {
	link, err := sh.connect.Open()
	if err != nil {
		return 0, err
	}
	defer link.Close()
	sh.printLine("Starting %s, and waiting until %s has a vote.", memberUnit, member.Name)
	if err := memberUnit.systemctl(ctx, "enable", "--now"); err != nil {
		return 0, err
	}
	err = memberUnit.await(ctx, sh, func(ctx context.Context) error {
		response, err := call(ctx, sh, v1.NewClusterServiceClient(link).ListMembers, &v1.ListMembersRequest{})
		if err != nil {
			return err
		}
		voters = len(slice.Filter(response.GetMembers(), (*v1.Member).GetVoter))
		return cmp.Or(checkVotes(slice.Find(response.GetMembers(), (*v1.Member).GetId, member.ID)), checkRootIsAdmin())
	})
	if err == nil {
		sh.printLine("Member %s has a vote, and starts at each boot.", member.Name)
	}
	return voters, err
}

// checkRootIsAdmin returns an error until a member with the cluster's own authority has written root's certificate.
func checkRootIsAdmin() error {
	if identity.In(defaultData).Exist() && identity.In(authority.RootFolder(defaultData)).Expired() {
		return errors.New("the member has not written the certificate of root yet")
	}
	return nil
}

// checkVotes returns nil if a member leads, or is a voter that follows the leader.
func checkVotes(m *v1.Member) error {
	switch {
	case m == nil:
		return errors.New("the cluster does not list the member")
	case m.GetLeader(), m.GetVoter() && m.GetState() == v1.MemberState_MEMBER_STATE_UP:
		return nil
	case m.GetState() == v1.MemberState_MEMBER_STATE_SILENT:
		return fmt.Errorf("the leader gets no answer from %s; it must reach %s and %s", m.GetName(), m.GetRaftAddress(), m.GetAddress())
	}
	return fmt.Errorf("%s does not have all data yet; the leader sends them to %s", m.GetName(), m.GetRaftAddress())
}

// startJoined starts a member that has joined.
func startJoined(ctx context.Context, sh *shell, joined raftnode.Identity) error {
	voters, err := startMemberUnit(ctx, sh, joined)
	if err != nil {
		return fmt.Errorf("%w\n  fix: correct that, and run the same command again. The member has joined, and needs no new token", err)
	}
	if voters%2 == 0 && joined.Replaces == "" {
		sh.printLine("%d members survive no more failures than %d. Let one more host join.", voters, voters-1)
	}
	return nil
}
