package rpc

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/accept"
	"roster/server/trust/auth"
	"roster/server/trust/authority"
	"roster/server/trust/party"
)

// Certificates implements CertificateService.
type Certificates struct {
	v1.UnimplementedCertificateServiceServer
	Member
	// These limiters apply to refused tokens. attempts limits the attempts per source
	// address, and sourceEvents the recorded events per source address. allEvents limits
	// the events of all sources together, since an attacker may have many addresses.
	attempts, sourceEvents, allEvents *accept.LogLimiter
}

// refusedEvery is the minimum time between two attempts with a bad token from one source.
const refusedEvery = time.Second

// refusalEventEvery is the minimum time between two events about refused tokens.
const refusalEventEvery = 10 * time.Second

func newCertificates(m Member) *Certificates {
	return &Certificates{
		Member: m, attempts: &accept.LogLimiter{Every: refusedEvery}, sourceEvents: &accept.LogLimiter{}, allEvents: &accept.LogLimiter{Every: refusalEventEvery},
	}
}

// RenewCertificate implements CertificateService. The caller's certificate may have been
// revoked since the call began.
func (c *Certificates) RenewCertificate(ctx context.Context, r *v1.RenewCertificateRequest) (*v1.RenewCertificateResponse, error) {
	begin := auth.CertificateBegin(ctx)
	if begin.IsZero() {
		return nil, rpcerror.New(codes.Unauthenticated, rpcerror.Unauthenticated, "there is no certificate to renew: call the API port with one")
	}
	request := authority.Request{Identity: auth.Caller(ctx), PublicKey: r.GetPublicKey(), Proven: begin}
	if err := request.Validate(); err != nil {
		return nil, rpcerror.Invalid("%s", err)
	}
	certificate, err := c.sign(ctx, request)
	if err == nil && request.Identity.Role.IsUser() {
		c.Expiry.Issued(ctx, certificate, true)
	}
	return &v1.RenewCertificateResponse{Certificate: certificate}, err
}

// checkSigner returns an error if this member cannot issue a certificate, for example
// because its unsealing key is missing. Clients then try another member.
func (c *Certificates) checkSigner(r authority.Request) error {
	if c.Signer == nil || c.Machine.State().Authorities() == nil {
		return errExternalAuthority
	}
	if err := c.Signer.Check(r); err != nil {
		return rpcerror.New(codes.Unavailable, rpcerror.Internal, "%s", err)
	}
	return nil
}

func (c *Certificates) sign(ctx context.Context, r authority.Request) (*v1.Certificate, error) {
	if c.Signer == nil {
		return nil, errExternalAuthority
	}
	certificate, err := c.Signer.Sign(ctx, r)
	switch {
	case errors.Is(err, authority.ErrExternal):
		return nil, errExternalAuthority
	case errors.Is(err, identity.ErrRevoked):
		return nil, rpcerror.New(codes.Unauthenticated, rpcerror.Revoked, "%s", err)
	}
	return certificate, toStatus(err)
}

// ExportAuthority implements CertificateService. It writes the audit event first, so that
// every export is recorded.
func (c *Certificates) ExportAuthority(ctx context.Context, r *v1.ExportAuthorityRequest) (*v1.ExportAuthorityResponse, error) {
	if c.Signer == nil {
		return nil, errExternalAuthority
	}
	// With the recovery file, a thief of a backup's certificate could do everything.
	if who := auth.Caller(ctx); who.Role == identity.Backup {
		state, err := c.read(ctx, false)
		if err != nil {
			return nil, err
		}
		if state.HasRecoveryFile() {
			return nil, rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole,
				"%s may export only the first recovery file; fix: run `roster ca export` as an admin", who)
		}
	}
	if len(r.GetPassphrase()) < authority.ShortestPassphrase {
		return nil, rpcerror.Invalid("the passphrase has less than %d characters: take a longer one", authority.ShortestPassphrase)
	}
	if _, err := c.Leader.writeOnce(ctx, &storev1.NoteAuthorityExported{}); err != nil {
		return nil, err
	}
	file, err := c.Signer.Export(r.GetPassphrase())
	return &v1.ExportAuthorityResponse{File: file}, toStatus(err)
}

// CreateUser implements CertificateService. It writes the audit event first, so that
// every user certificate is recorded.
func (c *Certificates) CreateUser(ctx context.Context, r *v1.CreateUserRequest) (*v1.CreateUserResponse, error) {
	state := c.Machine.State()
	who := identity.Identity{Cluster: state.Cluster().GetName(), Role: identity.Role(r.GetRole()), Name: r.GetName()}
	request := authority.Request{Identity: who, PublicKey: r.GetPublicKey()}
	if err := request.Validate(); err != nil {
		return nil, rpcerror.Invalid("%s", err)
	}
	if !who.Role.IsUser() {
		return nil, rpcerror.Invalid("role %s is not for users: choose viewer, operator, admin or backup", who.Role)
	}
	if member, isRoot := who.RootsMember(); isRoot {
		return nil, rpcerror.Invalid("the name %s is for root on the host of a member %s: choose another", who.Name, member)
	}
	if c.Dev {
		// Callers of roster dev need no certificate, but the steps that prepare a script must work.
		return &v1.CreateUserResponse{Cluster: who.Cluster, Members: state.MemberAddresses()}, nil
	}
	if err := c.checkSigner(request); err != nil {
		return nil, err
	}
	access := &storev1.NoteAccess{Kind: fsm.EventUserCreated, Address: auth.SourceOf(ctx), Subject: who.URI()}
	if _, err := c.Leader.writeOnce(ctx, access); err != nil {
		return nil, err
	}
	certificate, err := c.sign(ctx, request)
	if err == nil {
		c.Expiry.Issued(ctx, certificate, false)
	}
	return &v1.CreateUserResponse{Certificate: certificate, Cluster: who.Cluster, Members: state.MemberAddresses()}, err
}

// users implements UserService.
type users struct {
	v1.UnimplementedUserServiceServer
	Member
}

// ListUsers implements UserService.
func (s *users) ListUsers(ctx context.Context, r *v1.ListUsersRequest) (*v1.ListUsersResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	page, next, err := pageOf(party.Users(state, s.Expiry.Seen()), party.Key, r)
	return &v1.ListUsersResponse{Users: page, Index: state.Index(), NextPageToken: next}, err
}
