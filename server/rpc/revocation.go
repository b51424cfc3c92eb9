package rpc

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"roster/internal/slice"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
	"roster/server/channel"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/party"
)

// Revocations implements RevocationService.
type Revocations struct {
	v1.UnimplementedRevocationServiceServer
	Member
}

// confirmsWithin bounds how long RevokeCertificates waits for the members. If the caller's
// deadline is near, it waits for half of the time that is left, so that the answer arrives.
const confirmsWithin = 5 * time.Second

// RevokeCertificates implements RevocationService. It stores the revocation even if it then
// reports a mistyped name.
func (s *Revocations) RevokeCertificates(ctx context.Context, r *v1.RevokeCertificatesRequest) (*v1.RevokeCertificatesResponse, error) {
	if err := checkParty(r.GetParty()); err != nil {
		return nil, err
	}
	before, err := s.read(ctx, false)
	if err != nil {
		return nil, err
	}
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.RevokeCertificates{Party: r.GetParty()})
	if err != nil {
		return nil, err
	}
	answer := &v1.RevokeCertificatesResponse{Index: result.GetIndex(), Unconfirmed: s.waitForMembers(ctx, result.GetIndex())}
	answer.Revocation = slice.Find(s.Machine.State().Revocations(), (*v1.Revocation).GetParty, r.GetParty())
	known := party.Known(before, s.Expiry.Seen())
	if slices.Contains(known, r.GetParty()) {
		return answer, nil
	}
	// An external authority issues certificates without telling the cluster.
	if !r.GetForce() && s.Signer != nil && party.KnowsAll(before) {
		return nil, neverIssued(r.GetParty(), known)
	}
	answer.Unknown = before.RevokedAt(r.GetParty()).IsZero()
	return answer, nil
}

// neverIssued returns the error for a name that is probably mistyped.
func neverIssued(name string, known []string) error {
	hint := ""
	if near, ok := spelling.Nearest(name, known); ok {
		hint = " (did you mean " + near + "?)"
	}
	return rpcerror.New(codes.NotFound, rpcerror.NotFound,
		"the revocation is stored, but the cluster has issued no certificate to %s%s; fix: look up the name with `roster user list`, `roster node list` or `roster member list`, or add --force", name, hint)
}

// waitForMembers returns the names of the members that have not confirmed a revocation.
func (s *Revocations) waitForMembers(ctx context.Context, index uint64) (unconfirmed []string) {
	within := confirmsWithin
	if deadline, ok := ctx.Deadline(); ok {
		within = min(within, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	members := s.Machine.State().Members()
	for i, confirms := range channel.AskAll(members, func(m *v1.Member) bool { return s.confirms(ctx, m, index) }) {
		if !confirms {
			unconfirmed = append(unconfirmed, members[i].GetName())
		}
	}
	slices.Sort(unconfirmed)
	return unconfirmed
}

func (s *Revocations) confirms(ctx context.Context, m *v1.Member, index uint64) bool {
	request := &peerv1.EndRevokedRequest{Index: index}
	if m.GetId() == s.Self {
		answer, err := s.Peer.EndRevoked(ctx, request)
		return err == nil && answer.GetConfirmed()
	}
	other, err := s.Peers.Client(m.GetAddress())
	if err != nil {
		return false
	}
	answer, err := other.EndRevoked(ctx, request, grpc.WaitForReady(true))
	return err == nil && answer.GetConfirmed()
}

// EndRevoked implements PeerService.
func (p *Peer) EndRevoked(ctx context.Context, r *peerv1.EndRevokedRequest) (*peerv1.EndRevokedResponse, error) {
	if p.Raft.WaitApplied(ctx, r.GetIndex()) != nil {
		return &peerv1.EndRevokedResponse{}, nil
	}
	if p.Recheck != nil {
		p.Recheck()
	}
	return &peerv1.EndRevokedResponse{Confirmed: true}, nil
}

// ListRevocations implements RevocationService.
func (s *Revocations) ListRevocations(ctx context.Context, r *v1.ListRevocationsRequest) (*v1.ListRevocationsResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	revocations, next, err := pageOf(state.Revocations(), (*v1.Revocation).GetParty, r)
	return &v1.ListRevocationsResponse{Revocations: revocations, Index: state.Index(), NextPageToken: next}, err
}
