package server

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"os"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/authority"
)

// startOwn starts one member whose cluster has its own authority. Clients are its admin.
func startOwn(t *testing.T) *group {
	t.Helper()
	r := &testMember{name: "m1", dir: t.TempDir(), address: loopback.FreeAddress(t), raft: loopback.FreeAddress(t)}
	if _, err := raftnode.Init(r.dir, raftnode.InitOptions{
		ClusterName: testCluster, MemberName: r.name, RaftAddress: r.raft, Address: r.address, Profile: v1.TimingProfile_TIMING_PROFILE_RELAXED,
	}); err != nil {
		t.Fatal(err)
	}
	if err := authority.Create(r.dir, testCluster, r.name, 0); err != nil {
		t.Fatal(err)
	}
	g := &group{t: t, members: []*testMember{r}}
	t.Cleanup(g.stop)
	g.start(r)
	g.files = func(string) identity.Files { return identity.In(authority.AdminFolder(r.dir)) }
	g.until("the authority is in the state", func() bool { return r.member.machine.State().Authorities() != nil })
	return g
}

// anonymous returns a connection with nothing but the fingerprint in a token.
func (g *group) anonymous(fingerprints [][]byte) v1.CertificateServiceClient {
	g.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+g.members[0].address, grpc.WithTransportCredentials(credentials.NewTLS(identity.JoinTLS(testCluster, fingerprints))))
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { _ = conn.Close() })
	return v1.NewCertificateServiceClient(conn)
}

func TestARevokedAgentDoesNotComeBackByItsOldRequest(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startOwn(t)
	admin := g.client("admin", g.members[0].address)
	secret, hash := identity.NewSecret()
	token, err := v1.NewAuthorityServiceClient(admin).CreateToken(g.within(), &v1.CreateTokenRequest{
		RequestId: admin.RequestID(), Kind: v1.TokenKind_TOKEN_KIND_AGENT, SecretHash: hash,
	})
	if err != nil {
		t.Fatal(err)
	}
	_, public, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	outsider := g.anonymous(token.GetFingerprints())
	request := &v1.JoinRequest{RequestId: admin.RequestID(), Secret: secret, Kind: v1.TokenKind_TOKEN_KIND_AGENT, Name: "node-1", PublicKey: public}
	join := func() (err error) {
		// The member limits the requests with a token that is used up. It closes the connection of
		// a caller without a certificate that sends much, so the pace must be slow.
		await.Within(t, time.Minute, 300*time.Millisecond, "the member is not busy", func() error {
			if _, err = outsider.Join(g.within(), request); client.Reason(err) == string(rpcerror.Busy) {
				return err
			}
			return nil
		})
		return err
	}
	for _, attempt := range []string{"the token", "the same request again, as after a lost answer"} {
		if err := join(); err != nil {
			t.Fatalf("%s: %v", attempt, err)
		}
	}
	if _, err := v1.NewRevocationServiceClient(admin).RevokeCertificates(g.within(), &v1.RevokeCertificatesRequest{RequestId: admin.RequestID(), Party: "agent/node-1"}); err != nil {
		t.Fatal(err)
	}
	if err := join(); client.Reason(err) != "REVOKED" {
		t.Errorf("the same request after the revocation: %v", err)
	}
}

func TestACallerWithoutACertificateCannotSendMuch(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	ca := g.files("").Certificates()[1]
	sum := sha256.Sum256(ca.Raw)
	outsider := g.anonymous([][]byte{sum[:]})
	big := &v1.JoinRequest{RequestId: "r", Secret: make([]byte, 1<<20), Kind: v1.TokenKind_TOKEN_KIND_AGENT, Name: "node-1"}
	if _, err := outsider.Join(g.within(), big); status.Code(err) != codes.Unavailable {
		t.Errorf("a megabyte: %v", err)
	}
	if _, err := outsider.Join(g.within(), &v1.JoinRequest{}); client.Reason(err) != "INVALID" {
		t.Errorf("a small request: %v", err)
	}
}

func TestAMembersHostCanMakeANewAdmin(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	r, admins := g.members[0], g.files
	g.files = func(string) identity.Files { return identity.In(r.dir) }
	member := g.client("m1", r.address)
	private, public, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	answer, err := v1.NewCertificateServiceClient(member).CreateUser(g.within(), &v1.CreateUserRequest{Name: "ann", Role: "admin", PublicKey: public})
	if err != nil {
		t.Fatal(err)
	}
	ann := identity.In(t.TempDir())
	if err := ann.Replace(answer.GetCertificate().GetAuthorities(), answer.GetCertificate().GetCertificate(), private); err != nil {
		t.Fatal(err)
	}
	g.files = func(string) identity.Files { return ann }
	if _, err := v1.NewAuthorityServiceClient(g.client("ann", r.address)).ListTokens(g.within(), &v1.ListTokensRequest{}); err != nil {
		t.Errorf("the new admin: %v", err)
	}
	g.files = admins
	events, err := v1.NewEventServiceClient(g.client("admin", r.address)).ListEvents(g.within(), &v1.ListEventsRequest{Kind: "user.created"})
	if err != nil || len(events.GetEvents()) != 1 || events.GetEvents()[0].GetActor() != "roster://test/member/m1" {
		t.Errorf("the event: %v, %v", events, err)
	}
}

func TestCertificatesOfAReplacedAuthorityAreRefused(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	r := g.members[0]
	stale := identity.In(t.TempDir()) // a copy of the admin's files, which nobody renews
	for from, to := range map[string]string{g.files("").CA: stale.CA, g.files("").Cert: stale.Cert} {
		content, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	authorities := func() *storev1.Authorities { return r.member.machine.State().Authorities() }
	rotate := func(skip bool) {
		t.Helper()
		if _, err := v1.NewAuthorityServiceClient(g.client("admin", r.address)).RotateAuthority(g.within(), &v1.RotateAuthorityRequest{SkipWaiting: skip}); err != nil {
			t.Fatal(err)
		}
	}
	rotate(false)
	g.until("the new authority issues certificates, since the member has followed", func() bool { return authorities().GetIssuer() == 1 })
	renewal := client.NewRenewal(g.files(""))
	renewal.Logger = slog.New(slog.DiscardHandler)
	renewed := make(chan struct{}, 1)
	renewal.Renewed = func() { renewed <- struct{}{} }
	renewal.Ask = func(ctx context.Context, publicKey []byte) (*v1.Certificate, error) {
		answer, err := v1.NewCertificateServiceClient(g.client("admin", r.address)).RenewCertificate(ctx, &v1.RenewCertificateRequest{PublicKey: publicKey})
		return answer.GetCertificate(), err
	}
	renewal.Trust(authority.TrustHash(authorities()))
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { renewal.Run(ctx); close(done) }()
	<-renewed
	stop()
	<-done

	admin := g.files
	g.files = func(string) identity.Files { return stale }
	old := g.client("stale", r.address)
	watch, err := v1.NewNodeServiceClient(old).WatchNodes(g.within(), &v1.WatchNodesRequest{})
	if err == nil {
		_, err = watch.Recv()
	}
	if err != nil {
		t.Fatalf("the old certificate before the last step: %v", err)
	}
	g.files = admin
	rotate(true)
	for err = nil; err == nil; {
		_, err = watch.Recv() // until the member closes the connection
	}
	if err := knock(t, stale, r.address); err == nil {
		t.Error("the old authority's certificate is accepted")
	}
	if _, err := v1.NewNodeServiceClient(g.client("admin", r.address)).ListNodes(g.within(), &v1.ListNodesRequest{}); err != nil {
		t.Errorf("the renewed certificate: %v", err)
	}
}
