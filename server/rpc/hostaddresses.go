package rpc

import (
	"context"
	"net/netip"
	"slices"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/auth"
)

// hostServer implements HostService.
type hostServer struct {
	v1.UnimplementedHostServiceServer
	Member
}

// ReportAddresses implements HostService. It writes to the log only if the addresses have changed.
func (h *hostServer) ReportAddresses(ctx context.Context, r *v1.ReportAddressesRequest) (*v1.ReportAddressesResponse, error) {
	state, err := h.read(ctx, false)
	if err != nil {
		return nil, err
	}
	host := state.TrustedHost(auth.Caller(ctx).URI())
	if host == nil {
		return &v1.ReportAddressesResponse{}, nil
	}
	addresses := addressesAfter(host, r, auth.AddressOf(ctx))
	if !slices.Equal(addresses, host.GetAddresses()) {
		if _, err := h.Leader.writeOnce(ctx, &storev1.PutHostAddresses{Addresses: addresses}); err != nil {
			return nil, err
		}
	}
	return &v1.ReportAddressesResponse{Kind: host.GetKind(), Addresses: addresses}, nil
}

// addressesAfter returns the addresses of a host after a report that came from the address seen, sorted.
//
// A host keeps an earlier address for as long as it has it, since a route or a name may be missing for a moment.
// Behind NAT, the nodes see another address, which other hosts share. That is tolerable only for a verifier.
func addressesAfter(host *storev1.TrustedHost, r *v1.ReportAddressesRequest, seen netip.Addr) (all []string) {
	isOwn := func(address string) bool { return slices.Contains(r.GetOwn(), address) }
	candidates := slices.Clone(r.GetSources())
	for _, earlier := range host.GetAddresses() {
		if isOwn(earlier) {
			candidates = append(candidates, earlier)
		}
	}
	if host.GetKind() == v1.TokenKind_TOKEN_KIND_VERIFIER && !isOwn(seen.String()) {
		candidates = append(candidates, seen.String())
	}
	for _, text := range candidates {
		if ip, err := netip.ParseAddr(text); err == nil && fsm.NamesOneHost(ip.Unmap()) {
			all = append(all, ip.Unmap().String())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
