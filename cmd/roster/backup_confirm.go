package main

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/internal/thishost"
	v1 "roster/proto/roster/v1"
)

// errOnMember means that a file on this host would be lost together with a member.
var errOnMember = errors.New("this host has a member")

// confirmBackup tells the cluster that this host has stored a file. It returns errOnMember if that does not count.
func confirmBackup(ctx context.Context, sh *shell, link *connect.Link, kind v1.BackupKind) error {
	response, err := call(ctx, sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{})
	if err != nil {
		return err
	}
	if hostHasMember(ctx, response.GetStatus()) {
		return errOnMember
	}
	confirmed, err := call(ctx, sh, v1.NewDoctorServiceClient(link).ConfirmBackup, &v1.ConfirmBackupRequest{RequestId: link.RequestID(), Kind: kind})
	if err == nil && !confirmed.GetCounts() {
		return errOnMember
	}
	return err
}

// hostHasMember also finds a member that has another address than the one from which this host calls.
func hostHasMember(ctx context.Context, s *v1.Status) bool {
	return slices.ContainsFunc(s.GetMembers(), func(m *v1.StatusMember) bool {
		return thishost.HasMember(s.GetClusterId(), m.GetAddress()) || isThisHost(ctx, m.GetAddress())
	})
}

// isThisHost reports whether an address with a port leads to this host.
func isThisHost(ctx context.Context, address string) bool {
	own := thishost.Addresses()
	host, _, _ := net.SplitHostPort(address)
	addresses, _ := thishost.Resolve(ctx, host) // the member checks the caller's address too
	return slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return slices.Contains(own, ip) })
}

// noteUncounted says why `roster doctor` does not count a saved file as a backup. err comes from confirmBackup.
func (sh *shell) noteUncounted(err error) {
	if err != nil {
		sh.printProse("`roster doctor` does not count this file: %s.", exit.Sentence(err))
	}
}
