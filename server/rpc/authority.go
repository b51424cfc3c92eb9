package rpc

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
	"roster/server/trust/authority"
	"roster/server/trust/party"
)

// Authorities implements AuthorityService.
type Authorities struct {
	v1.UnimplementedAuthorityServiceServer
	Member
}

const (
	// defaultTokenLifetime is how long a join token can be used, unless the caller says otherwise.
	defaultTokenLifetime = time.Hour
	maxTokenLifetime     = 365 * 24 * time.Hour
)

var errLocksOut = errors.New("your certificate is from the old authority, so the last step would lock you out; " +
	"fix: run the command again, which renews it, or use a new admin from `roster user create`")

// readWithAuthority is like read, but fails if the cluster has no authority of its own.
func (a *Authorities) readWithAuthority(ctx context.Context, stale bool) (*fsm.State, error) {
	state, err := a.read(ctx, stale)
	if err != nil || a.Signer != nil && state.Authorities() != nil {
		return state, err
	}
	if a.Signer != nil {
		if made, err := authority.Unrecorded(a.Signer.Dir); made != nil || err != nil {
			return nil, rpcerror.New(codes.Unavailable, rpcerror.NoLeader, "the cluster has just started, and its authority is not stored yet: try again")
		}
	}
	return nil, errExternalAuthority
}

// CreateToken implements AuthorityService. The request contains only the hash of the
// token's secret, so the secret cannot leak into a log.
func (a *Authorities) CreateToken(ctx context.Context, r *v1.CreateTokenRequest) (*v1.CreateTokenResponse, error) {
	if err := checkDuration("lifetime", r.GetLifetime(), maxTokenLifetime); err != nil {
		return nil, err
	}
	if _, err := a.readWithAuthority(ctx, false); err != nil {
		return nil, err
	}
	result, err := a.Leader.write(ctx, r.GetRequestId(), &storev1.CreateToken{
		Token:    &storev1.Token{SecretHash: r.GetSecretHash(), Token: &v1.JoinToken{Kind: r.GetKind(), Uses: cmp.Or(r.GetUses(), 1)}},
		Lifetime: cmp.Or(r.GetLifetime(), durationpb.New(defaultTokenLifetime)),
	})
	if err != nil {
		return nil, err
	}
	if err := a.Leader.raft.WaitApplied(ctx, result.GetIndex()); err != nil {
		return nil, toStatus(err)
	}
	state := a.Machine.State()
	response := &v1.CreateTokenResponse{Cluster: state.Cluster().GetName(), Members: state.MemberAddresses()}
	for _, t := range state.Tokens() {
		if slices.Equal(t.GetSecretHash(), r.GetSecretHash()) {
			response.Token = t.GetToken()
		}
	}
	for _, certificate := range authority.Trusted(state.Authorities()) {
		sum := sha256.Sum256(certificate)
		response.Fingerprints = append(response.Fingerprints, sum[:])
	}
	return response, nil
}

// ListTokens implements AuthorityService.
func (a *Authorities) ListTokens(ctx context.Context, r *v1.ListTokensRequest) (*v1.ListTokensResponse, error) {
	state, err := a.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	var usable []*v1.JoinToken
	for _, t := range state.Tokens() {
		if state.RefuseToken(t.GetSecretHash(), t.GetToken().GetKind(), a.Leader.timeOf(state)) == nil {
			usable = append(usable, t.GetToken())
		}
	}
	tokens, next, err := pageOf(usable, (*v1.JoinToken).GetId, r)
	return &v1.ListTokensResponse{Tokens: tokens, Index: state.Index(), NextPageToken: next}, err
}

// RevokeToken implements AuthorityService.
func (a *Authorities) RevokeToken(ctx context.Context, r *v1.RevokeTokenRequest) (*v1.RevokeTokenResponse, error) {
	result, err := a.Leader.write(ctx, r.GetRequestId(), &storev1.DeleteToken{Id: r.GetId()})
	return &v1.RevokeTokenResponse{Index: result.GetIndex()}, err
}

// GetAuthority implements AuthorityService.
func (a *Authorities) GetAuthority(ctx context.Context, r *v1.GetAuthorityRequest) (*v1.GetAuthorityResponse, error) {
	state, err := a.readWithAuthority(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	now := state.Authorities()
	response := &v1.GetAuthorityResponse{Validity: now.GetValidity()}
	for i, der := range authority.Trusted(now) {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, toStatus(err)
		}
		response.Authorities = append(response.Authorities, &v1.CertificateAuthority{
			Fingerprint: authority.Fingerprint(der), ExpireTime: timestamppb.New(certificate.NotAfter), Issues: i == int(now.GetIssuer()),
		})
	}
	response.WaitingMembers, response.WaitingNodes = authority.Waiting(state)
	response.WaitingUsers = party.WaitingUsers(state, a.Expiry.Seen(), a.Leader.timeOf(state))
	if end := authority.EndTime(now); !end.IsZero() {
		response.EndTime = timestamppb.New(end)
	}
	return response, nil
}

// RotateAuthority implements AuthorityService.
func (a *Authorities) RotateAuthority(ctx context.Context, r *v1.RotateAuthorityRequest) (*v1.RotateAuthorityResponse, error) {
	state, err := a.readWithAuthority(ctx, false)
	if err != nil {
		return nil, err
	}
	var next *storev1.Authorities
	if r.GetSkipWaiting() {
		if next = authority.NextStep(state.Authorities(), a.Leader.timeOf(state)); next == nil {
			err = authority.ErrNotReplacing
		} else if leaf := auth.Certificate(ctx); leaf != nil && !authority.Trusts(next, leaf) {
			err = errLocksOut
		}
	} else {
		next, err = a.Signer.BeginReplacement()
	}
	if err != nil {
		return nil, rpcerror.New(codes.FailedPrecondition, rpcerror.Replacing, "%s", err)
	}
	result, err := a.Leader.writeOnce(ctx, &storev1.PutAuthorities{Authorities: next})
	return &v1.RotateAuthorityResponse{Index: result.GetIndex()}, err
}
