package rpc

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/auth"
	"roster/server/authority"
	"roster/server/loglimit"
	"roster/server/problem"
)

// Certificates implements CertificateService.
type Certificates struct {
	v1.UnimplementedCertificateServiceServer
	Member
	// These limiters apply to refused tokens. attempts limits the attempts per source
	// address, and sourceEvents the recorded events per source address. allEvents limits
	// the events of all sources together, since an attacker may have many addresses.
	attempts, sourceEvents, allEvents *loglimit.Limiter
}

// refusedEvery is the minimum time between two attempts with a bad token from one source.
const refusedEvery = time.Second

// refusalEventEvery is the minimum time between two events about refused tokens.
const refusalEventEvery = 10 * time.Second

func newCertificates(m Member) *Certificates {
	return &Certificates{
		Member: m, attempts: &loglimit.Limiter{Every: refusedEvery}, sourceEvents: &loglimit.Limiter{}, allEvents: &loglimit.Limiter{Every: refusalEventEvery},
	}
}

// Join implements CertificateService. The caller has no certificate yet, and
// authenticates with the join token.
func (c *Certificates) Join(ctx context.Context, r *v1.JoinRequest) (*v1.JoinResponse, error) {
	if err := requireRequestID(r.GetRequestId()); err != nil {
		return nil, err
	}
	state := c.Machine.State()
	who := identity.Identity{Cluster: state.Cluster().GetName(), Role: identity.Agent, Name: r.GetName()}
	if r.GetKind() == v1.TokenKind_TOKEN_KIND_MEMBER {
		who.Role = identity.Member
	}
	if err := who.Validate(); err != nil {
		return nil, problem.Invalid("%s", err)
	}
	index, err := c.useToken(ctx, r)
	if err != nil {
		return nil, err
	}
	used, err := c.usedAt(ctx, index)
	if err != nil {
		return nil, err
	}
	request := authority.Request{Identity: who, PublicKey: r.GetPublicKey(), Proven: used}
	if who.Role == identity.Member {
		request.Hosts = r.GetHosts()
	}
	certificate, err := c.sign(ctx, request)
	if err != nil {
		return nil, err
	}
	state = c.Machine.State()
	response := &v1.JoinResponse{Certificate: certificate, Cluster: state.Cluster().GetName(), ClusterId: state.Cluster().GetId(), Members: state.MemberAddresses()}
	if who.Role == identity.Member {
		if response.UnsealKey, err = c.Signer.UnsealKey(); err != nil {
			return nil, problem.New(codes.Unavailable, problem.Internal, "%s", err)
		}
	}
	return response, nil
}

// usedAt returns the time of the log entry that used a token. A repeated Join gets the
// time of the first attempt, so repeating a request cannot bypass a later revocation.
func (c *Certificates) usedAt(ctx context.Context, index uint64) (time.Time, error) {
	if err := c.Leader.raft.WaitApplied(ctx, index); err != nil {
		return time.Time{}, toStatus(err)
	}
	events, _, err := c.Machine.State().Events(index-1, 1)
	if err != nil || len(events) == 0 || events[0].GetIndex() != index {
		return time.Time{}, problem.New(codes.OutOfRange, problem.Compacted, "the token was used with this request too long ago: create a new one")
	}
	return events[0].GetTime().AsTime(), nil
}

// useToken records one use of the token and returns the index of that log entry. It
// refuses an unknown token without proposing UseToken, so guesses cannot fill the log.
func (c *Certificates) useToken(ctx context.Context, r *v1.JoinRequest) (index uint64, err error) {
	hash, source := identity.HashSecret(r.GetSecret()), auth.SourceOf(ctx)
	refused := func() *storev1.Refusal {
		state := c.Machine.State()
		return state.RefuseToken(hash, r.GetKind(), timeOf(state))
	}
	refusal := refused()
	if refusal != nil && !c.attempts.Allow(source, time.Now()) {
		return 0, problem.New(codes.ResourceExhausted, problem.Busy, "a join token from %s was refused a moment ago: try again in %s", source, refusedEvery)
	}
	if refusal.GetReason().GetCode() == reasons.TokenUnknown {
		// The token may be new, and this member may not know it yet.
		if err := c.Leader.Fresh(ctx); err != nil {
			return 0, toStatus(err)
		}
		refusal = refused()
	}
	if refusal.GetReason().GetCode() != reasons.TokenUnknown {
		key := sha256.Sum256(r.GetPublicKey())
		result, err := c.Leader.Propose(ctx, "token "+fsm.TokenID(hash), r.GetRequestId(), fsm.Command(&storev1.UseToken{
			SecretHash: hash, Kind: r.GetKind(), Name: r.GetName(), PublicKeyHash: key[:], Address: source,
		}))
		if err != nil {
			return 0, toStatus(err)
		}
		refusal, index = result.GetRefusal(), result.GetIndex()
	}
	if refusal != nil {
		c.recordRefusal(ctx, refusal.GetReason(), source, r.GetName())
	}
	return index, problem.FromRefusal(refusal)
}

// recordRefusal records a refused token, if the limits allow it. A failed write is not repeated.
func (c *Certificates) recordRefusal(ctx context.Context, reason *v1.Reason, source, name string) {
	if !c.sourceEvents.Allow(source, time.Now()) {
		return
	}
	if !c.allEvents.Allow("", time.Now()) {
		c.sourceEvents.Forget(source) // not recorded, so it must not count against the source
		return
	}
	_, err := c.Leader.Propose(ctx, "", "", fsm.Command(&storev1.NoteTokenRefused{
		Reason: reason, Address: source, Name: name,
	}))
	if err != nil {
		c.sourceEvents.Forget(source)
	}
}

// RenewCertificate implements CertificateService. The caller's certificate may have been
// revoked since the call began.
func (c *Certificates) RenewCertificate(ctx context.Context, r *v1.RenewCertificateRequest) (*v1.RenewCertificateResponse, error) {
	begin := auth.CertificateBegin(ctx)
	if begin.IsZero() {
		return nil, problem.New(codes.Unauthenticated, problem.Unauthenticated, "there is no certificate to renew: call the API port with one")
	}
	certificate, err := c.sign(ctx, authority.Request{Identity: auth.Caller(ctx), PublicKey: r.GetPublicKey(), Proven: begin})
	return &v1.RenewCertificateResponse{Certificate: certificate}, err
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
		return nil, problem.New(codes.Unauthenticated, problem.Revoked, "%s", err)
	case err != nil:
		return nil, toStatus(err)
	}
	return certificate, nil
}

// ExportAuthority implements CertificateService. It writes the audit event first, so that
// every export is recorded.
func (c *Certificates) ExportAuthority(ctx context.Context, r *v1.ExportAuthorityRequest) (*v1.ExportAuthorityResponse, error) {
	if c.Signer == nil {
		return nil, errExternalAuthority
	}
	if len(r.GetPassphrase()) < authority.ShortestPassphrase {
		return nil, problem.Invalid("the passphrase has less than %d characters: take a longer one", authority.ShortestPassphrase)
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
	if err := who.Validate(); err != nil {
		return nil, problem.Invalid("%s", err)
	}
	if !who.Role.IsUser() {
		return nil, problem.Invalid("role %s is not for users: choose viewer, operator or admin", who.Role)
	}
	if c.Signer == nil || state.Authorities() == nil {
		return nil, errExternalAuthority
	}
	access := &storev1.NoteAccess{Kind: fsm.EventUserCreated, Address: auth.SourceOf(ctx), Subject: who.URI()}
	if _, err := c.Leader.writeOnce(ctx, access); err != nil {
		return nil, err
	}
	certificate, err := c.sign(ctx, authority.Request{Identity: who, PublicKey: r.GetPublicKey()})
	return &v1.CreateUserResponse{Certificate: certificate, Cluster: who.Cluster, Members: state.MemberAddresses()}, err
}
