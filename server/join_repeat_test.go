package server

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client"
	"roster/client/identity"
	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/authority"
)

// joiner is a host with a join token for members.
type joiner struct {
	g       *group
	admin   *client.Client
	api     v1.CertificateServiceClient
	token   *v1.JoinToken
	request *v1.JoinRequest
}

func (g *group) joiner(lifetime time.Duration) *joiner {
	g.t.Helper()
	admin := g.client("admin", g.members[0].address)
	secret, hash := identity.NewSecret()
	token, err := v1.NewAuthorityServiceClient(admin).CreateToken(g.within(), &v1.CreateTokenRequest{
		RequestId: admin.RequestID(), Kind: v1.TokenKind_TOKEN_KIND_MEMBER, SecretHash: hash, Lifetime: durationpb.New(lifetime),
	})
	if err != nil {
		g.t.Fatal(err)
	}
	return &joiner{g, admin, g.anonymous(token.GetFingerprints()), token.GetToken(), &v1.JoinRequest{
		RequestId: admin.RequestID(), Secret: secret, Kind: v1.TokenKind_TOKEN_KIND_MEMBER, Name: "m2", PublicKey: newPublicKey(g.t),
	}}
}

func newPublicKey(t *testing.T) []byte {
	t.Helper()
	_, public, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	return public
}

// join sends a request. It tries again while the member limits this address.
func (j *joiner) join(r *v1.JoinRequest) (err error) {
	j.g.until("the member does not limit the address", func() bool {
		_, err = j.api.Join(j.g.within(), r)
		return status.Code(err) != codes.ResourceExhausted
	})
	return err
}

func (g *group) eventsOf(kind string) []*v1.Event {
	events, _, _ := g.members[0].member.State().LastEvents(0, 100, func(e *v1.Event) bool { return e.GetKind() == kind })
	return events
}

func TestARepeatedJoinGetsNoKeyAfterTheTokenHasEnded(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lifetime time.Duration
		end      func(*joiner) error
		reason   string
	}{
		"expired": {5 * time.Second, func(j *joiner) error {
			j.g.until("the token expires", func() bool { return time.Now().After(j.token.GetExpireTime().AsTime()) })
			return nil
		}, reasons.TokenExpired},
		"revoked": {time.Hour, func(j *joiner) error {
			_, err := v1.NewAuthorityServiceClient(j.admin).RevokeToken(j.g.within(), &v1.RevokeTokenRequest{RequestId: j.admin.RequestID(), Id: j.token.GetId()})
			return err
		}, reasons.TokenUnknown},
		"the member has joined": {time.Hour, func(j *joiner) error {
			_, err := v1.NewClusterServiceClient(j.admin).JoinMember(j.g.within(), &v1.JoinMemberRequest{
				RequestId: j.admin.RequestID(), Member: &v1.Member{Id: "id-2", Name: "m2", Address: "127.0.0.1:1", RaftAddress: "127.0.0.1:2", MaxSchema: fsm.Schema},
			})
			return err
		}, reasons.TokenUsedUp},
		"the request id is from an event": {time.Hour, func(j *joiner) error {
			j.request.RequestId = j.g.eventsOf(fsm.EventTokenUsed)[0].GetRequestId()
			return nil
		}, reasons.TokenUsedUp},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startOwn(t)
			j := g.joiner(c.lifetime)
			if err := j.join(j.request); err != nil {
				t.Fatal(err)
			}
			if err := c.end(j); err != nil {
				t.Fatal(err)
			}
			if err := j.join(j.request); client.Reason(err) != c.reason {
				t.Errorf("got %v, want %s", err, c.reason)
			}
			if len(g.eventsOf(fsm.EventTokenRefused)) != 1 {
				t.Error("the attempt has no event")
			}
		})
	}
}

func TestAMalformedJoinKeepsTheToken(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	j := g.joiner(time.Hour)
	for what, change := range map[string]func(*v1.JoinRequest){
		"no key":           func(r *v1.JoinRequest) { r.PublicKey = nil },
		"a cut key":        func(r *v1.JoinRequest) { r.PublicKey = r.PublicKey[:40] },
		"a non-ASCII host": func(r *v1.JoinRequest) { r.Hosts = []string{"bücher.example"} },
	} {
		r := proto.CloneOf(j.request)
		r.RequestId = j.admin.RequestID()
		change(r)
		if err := j.join(r); client.Reason(err) != "INVALID" {
			t.Errorf("%s: %v", what, err)
		}
	}
	key := filepath.Join(g.members[0].dir, "unseal.key")
	if err := os.Rename(key, key+".away"); err != nil {
		t.Fatal(err)
	}
	if err := j.join(j.request); err == nil {
		t.Error("a member without its key has issued a certificate")
	}
	if err := os.Rename(key+".away", key); err != nil {
		t.Fatal(err)
	}
	j.request.RequestId = j.admin.RequestID()
	for _, attempt := range []string{"the correct request", "the same again, as after a lost answer"} {
		if err := j.join(j.request); err != nil {
			t.Fatalf("%s: %v", attempt, err)
		}
	}
	if len(g.eventsOf("token.repeated")) != 1 {
		t.Error("the second answer has no event")
	}

	_, err := v1.NewCertificateServiceClient(j.admin).CreateUser(g.within(), &v1.CreateUserRequest{Name: "anna", Role: "admin", PublicKey: []byte("x")})
	if client.Reason(err) != "INVALID" || len(g.eventsOf(fsm.EventUserCreated)) > 0 {
		t.Errorf("a user with a malformed key: %v, events %v", err, g.eventsOf(fsm.EventUserCreated))
	}
}

func TestTheLastStepOfAReplacementDoesNotLockOutItsCaller(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	r := g.members[0]
	authorities := v1.NewAuthorityServiceClient(g.client("admin", r.address))
	if _, err := authorities.RotateAuthority(g.within(), &v1.RotateAuthorityRequest{}); err != nil {
		t.Fatal(err)
	}
	g.until("the new authority issues certificates", func() bool { return r.member.State().Authorities().GetIssuer() == 1 })
	if _, err := authorities.RotateAuthority(g.within(), &v1.RotateAuthorityRequest{SkipWaiting: true}); client.Reason(err) != "REPLACING" {
		t.Errorf("an admin with a certificate of the old authority: %v", err)
	}
}

func TestTheWarningOfAUsersCertificateEndsWithIt(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	r := g.members[0]
	admin := g.client("admin", r.address)
	for name, end := range map[string]func() error{
		"admin": func() error {
			_, err := admin.RenewCertificate(g.within(), newPublicKey(t))
			return err
		},
		"anna": func() error {
			_, err := v1.NewCertificateServiceClient(admin).CreateUser(g.within(), &v1.CreateUserRequest{Name: "anna", Role: "admin", PublicKey: newPublicKey(t)})
			return err
		},
		"ben": func() error {
			if _, err := v1.NewCertificateServiceClient(admin).CreateUser(g.within(), &v1.CreateUserRequest{Name: "ben", Role: "viewer", PublicKey: newPublicKey(t)}); err != nil {
				return err
			}
			g.revoke("admin", "user/ben")
			return nil
		},
	} {
		who := "roster://test/admin/" + name
		if err := r.member.noteCertificate(g.within(), &v1.ExpiringCertificate{
			Identity: who, WarnTime: timestamppb.New(time.Now().Add(-time.Hour)), ExpireTime: timestamppb.New(time.Now().Add(time.Hour)),
		}); err != nil {
			t.Fatal(err)
		}
		if err := end(); err != nil {
			t.Fatal(err)
		}
		for _, c := range authority.ExpiringSoon(r.member.State(), time.Now()) {
			if c.GetIdentity() == who {
				t.Errorf("the status still warns of %s", who)
			}
		}
	}
}
