package rpc

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
	"roster/server/trust/authority"
	"roster/server/trust/party"
)

// repeatWithin is how long a caller may repeat a Join whose answer was lost.
const repeatWithin = 2 * time.Minute

// revokeAhead is how far the cluster's time may be ahead of the clock if Join revokes
// certificates. The new certificate cannot begin before the revocation.
const revokeAhead = 5 * time.Second

// Join implements CertificateService. The caller has no certificate yet, and
// authenticates with the join token. The use of a token cannot be undone, so all other
// checks come first.
func (c *Certificates) Join(ctx context.Context, r *v1.JoinRequest) (*v1.JoinResponse, error) {
	request, err := joinRequest(c.Machine.State().Cluster().GetName(), r)
	if err != nil {
		return nil, err
	}
	if err := c.checkToken(ctx, r); err != nil {
		return nil, err
	}
	if err := c.checkSigner(request); err != nil {
		return nil, err
	}
	if err := c.revokeFormer(ctx, r, request.Identity); err != nil {
		return nil, err
	}
	used, err := c.useToken(ctx, r)
	if err != nil {
		return nil, err
	}
	request.Proven = party.JoinedAt(r.GetKind(), used)
	certificate, err := c.sign(ctx, request)
	if err != nil {
		return nil, err
	}
	state := c.Machine.State()
	response := &v1.JoinResponse{Certificate: certificate, Cluster: state.Cluster().GetName(), ClusterId: state.Cluster().GetId(), Members: state.MemberAddresses()}
	if request.Identity.Role == identity.Member {
		if response.UnsealKey, err = c.Signer.UnsealKey(); err != nil {
			return nil, rpcerror.New(codes.Unavailable, rpcerror.Internal, "%s", err)
		}
	}
	return response, nil
}

// joinRequest returns the certificate that r asks for, or an error if r is malformed.
func joinRequest(cluster string, r *v1.JoinRequest) (authority.Request, error) {
	request := authority.Request{Identity: identity.Identity{Cluster: cluster, Role: identity.Agent, Name: r.GetName()}, PublicKey: r.GetPublicKey()}
	switch {
	case r.GetKind() == v1.TokenKind_TOKEN_KIND_MEMBER:
		request.Identity.Role, request.Hosts = identity.Member, r.GetHosts()
	case fsm.IsForHost(r.GetKind()):
		// The prefix keeps a host from taking a person's name, and with it the revocations.
		request.Identity.Role, request.Identity.Name = identity.Viewer, identity.HostPrefix+r.GetName()
	case r.GetKind() == v1.TokenKind_TOKEN_KIND_BACKUP:
		request.Identity.Role, request.Identity.Name = identity.Backup, identity.HostPrefix+r.GetName()
	}
	if err := request.Validate(); err != nil {
		return request, rpcerror.Invalid("%s", err)
	}
	return request, nil
}

// refuseToken returns why the token of r cannot be used now, or nil.
func (c *Certificates) refuseToken(r *v1.JoinRequest) *storev1.Refusal {
	state := c.Machine.State()
	return state.RefuseToken(identity.HashSecret(r.GetSecret()), r.GetKind(), c.Leader.timeOf(state))
}

// checkToken returns an error if r must fail. It proposes no command that would use the
// token, so guesses cannot fill the log. A token that is used up passes, since r may repeat
// its last use.
func (c *Certificates) checkToken(ctx context.Context, r *v1.JoinRequest) error {
	if source := auth.SourceOf(ctx); c.refuseToken(r) != nil && !c.attempts.Allow(source, time.Now()) {
		return rpcerror.New(codes.ResourceExhausted, rpcerror.Busy, "a join token from %s was refused a moment ago: try again in %s", source, refusedEvery)
	}
	// This member may not know yet that the token was created or revoked.
	if err := c.Leader.Fresh(ctx); err != nil {
		return toStatus(err)
	}
	switch refusal := c.refuseToken(r); {
	case refusal == nil && fsm.IsForHost(r.GetKind()):
		return c.checkHostName(ctx, r)
	case refusal == nil:
		return checkJoining(c.Machine.State(), r)
	case refusal.GetReason().GetCode() != reasons.TokenUsedUp:
		return c.refuse(ctx, r, refusal)
	}
	return nil
}

// checkHostName returns an error if r asks for the certificate of a live balancer.
func (c *Certificates) checkHostName(ctx context.Context, r *v1.JoinRequest) error {
	state := c.Machine.State()
	if refusal := refuseHostName(state, r.GetName(), auth.SourceOf(ctx), c.Leader.timeOf(state)); refusal != nil {
		return c.refuse(ctx, r, refusal)
	}
	return nil
}

// checkJoining returns an error if JoinMember would refuse the member that r describes.
func checkJoining(state *fsm.State, r *v1.JoinRequest) error {
	joining := r.GetMember()
	if joining == nil {
		return nil
	}
	if was, is := joining.GetEpoch(), state.Cluster().GetEpoch(); was != 0 && was != is {
		return rpcerror.New(codes.FailedPrecondition, rpcerror.WrongCluster,
			"the data folder was made before the cluster was recovered or restored; fix: move the folder away and run this again")
	}
	if old := joining.GetReplaces(); old != "" && state.Member(old) == nil && slice.Find(state.Members(), (*v1.Member).GetName, old) == nil {
		return unknownMember(old)
	}
	record := proto.CloneOf(cmp.Or(joining.GetRecord(), &v1.Member{}))
	record.Id, record.Name = cmp.Or(record.GetId(), raftnode.NewMemberID()), r.GetName()
	if err := errors.Join(checkAddress("raft_address", record.GetRaftAddress()), checkAddress("address", record.GetAddress())); err != nil {
		return rpcerror.Invalid("member %s cannot join: %s", r.GetName(), err)
	}
	return rpcerror.FromRefusal(state.RefuseMember(record))
}

// revokeFormer revokes the certificates of a new member's name, if a member of a lost
// history may have had this name. They would be accepted again when the new member joins.
func (c *Certificates) revokeFormer(ctx context.Context, r *v1.JoinRequest, who identity.Identity) error {
	state := c.Machine.State()
	if who.Role != identity.Member || c.refuseToken(r) != nil || !party.Former(state, who.Name) {
		return nil
	}
	// An epoch is the time of its restore or recovery, which revoked the members that it knew.
	revoked := state.RevokedAt(who.Party()).UnixMilli() >= int64(state.Cluster().GetEpoch())
	if revoked || time.Until(state.Time()) > revokeAhead {
		return nil
	}
	_, err := Accepted(c.Leader.Propose(ctx, "", "", fsm.Command(&storev1.RevokeCertificates{Party: who.Party()})))
	return err
}

// useToken records one use of the token, and returns the time of that log entry. A
// repeated Join gets the time of the first attempt, so it cannot bypass a later revocation.
func (c *Certificates) useToken(ctx context.Context, r *v1.JoinRequest) (time.Time, error) {
	hash, key := identity.HashSecret(r.GetSecret()), sha256.Sum256(r.GetPublicKey())
	caller, source := "token "+fsm.TokenID(hash), auth.SourceOf(ctx)
	result, err := c.Leader.Propose(ctx, caller, storedRequestID(c.Machine.State(), r), fsm.Command(&storev1.UseToken{
		SecretHash: hash, Kind: r.GetKind(), Name: r.GetName(), PublicKeyHash: key[:], Address: source,
	}))
	if err != nil {
		return time.Time{}, toStatus(err)
	}
	if result.GetRefusal() != nil {
		return time.Time{}, c.refuse(ctx, r, result.GetRefusal())
	}
	if err := c.Leader.raft.WaitApplied(ctx, result.GetIndex()); err != nil {
		return time.Time{}, toStatus(err)
	}
	state := c.Machine.State()
	var used time.Time // zero if the event was deleted, which is long after the use
	if events, _, err := state.Events(result.GetIndex()-1, 1); err == nil && len(events) > 0 && events[0].GetIndex() == result.GetIndex() {
		used = events[0].GetTime().AsTime()
	}
	if !result.GetRepeated() && !used.IsZero() {
		return used, nil
	}
	if !mayRepeat(state, r, result.GetIndex(), used, c.Leader.timeOf(state)) {
		return used, c.refuse(ctx, r, cmp.Or(c.refuseToken(r), &storev1.Refusal{
			Code: uint32(codes.OutOfRange), Reason: reasons.New(reasons.RequestIDTooOld, "id", r.GetRequestId()),
		}))
	}
	if fsm.RecordsRepeatedJoins(state) {
		_, err = Accepted(c.Leader.Propose(ctx, caller, "", fsm.Command(&storev1.NoteAccess{Kind: fsm.EventTokenRepeated, Address: source, Subject: r.GetName()})))
	}
	return used, err
}

// mayRepeat reports whether a caller gets a second answer for a token that it used at this
// index and time. Only a caller that lost the first answer needs one. It asks again soon,
// and cannot have become a member.
func mayRepeat(state *fsm.State, r *v1.JoinRequest, index uint64, used, now time.Time) bool {
	joined := r.GetKind() == v1.TokenKind_TOKEN_KIND_MEMBER &&
		slices.ContainsFunc(state.Members(), func(m *v1.Member) bool { return m.GetName() == r.GetName() && m.GetIndex() > index })
	return !joined && now.Sub(used) <= repeatWithin
}

// storedRequestID returns the request id for the log. Viewers can read it in events, so it
// is a hash of the id that repeats the request. Only the time and the version of the UUID
// stay the same. Members of schema 1 store the caller's id, and all members must agree.
func storedRequestID(state *fsm.State, r *v1.JoinRequest) string {
	id, err := uuid.Parse(r.GetRequestId())
	if err != nil || len(r.GetRequestId()) != len(id.String()) || !fsm.RecordsRepeatedJoins(state) {
		return r.GetRequestId() // the state machine refuses a malformed id
	}
	sum := sha256.Sum256(id[:])
	copy(id[9:], sum[:])
	return id.String()
}

// refuse records a refused token if the limits allow it, and returns the refusal as an
// error. A failed write is not repeated.
func (c *Certificates) refuse(ctx context.Context, r *v1.JoinRequest, refusal *storev1.Refusal) error {
	source := auth.SourceOf(ctx)
	if c.sourceEvents.Allow(source, time.Now()) {
		recorded := c.allEvents.Allow("", time.Now())
		if recorded {
			_, err := c.Leader.Propose(ctx, "", "", fsm.Command(&storev1.NoteTokenRefused{Reason: refusal.GetReason(), Address: source, Name: r.GetName()}))
			recorded = err == nil
		}
		if !recorded {
			c.sourceEvents.Forget(source) // it must not count against the source
		}
	}
	return rpcerror.FromRefusal(refusal)
}
