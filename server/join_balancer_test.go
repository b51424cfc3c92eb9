package server

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

func TestOnlyTheHolderOfABalancersTokenNamesItsAddresses(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	address := g.members[0].address
	admin := g.client("admin", address)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	g.files = func(folder string) identity.Files { return identity.In(folder) }
	join := func(role identity.Role) (folder string) {
		secret, hash := identity.NewSecret()
		created, err := v1.NewAuthorityServiceClient(admin).CreateToken(g.within(), &v1.CreateTokenRequest{
			Kind: role.TokenKind(), SecretHash: hash, Lifetime: durationpb.New(time.Hour),
		})
		must(err)
		token := identity.Token{Role: role, Cluster: testCluster, Secret: secret, Members: []string{address}, Fingerprints: created.GetFingerprints()}
		joined, err := client.Join(g.within(), client.Config{}, token, "lb")
		must(err)
		folder = t.TempDir()
		must(joined.Store(folder))
		return folder
	}
	report := func(folder string) ([]string, error) {
		request := &v1.ReportAddressesRequest{Sources: []string{"192.0.2.9"}}
		answer, err := v1.NewHostServiceClient(g.client(folder, address)).ReportAddresses(g.within(), request)
		return answer.GetAddresses(), err
	}
	wantTrusted := func(who, folder string) {
		t.Helper()
		if got, err := report(folder); !slices.Equal(got, []string{"192.0.2.9"}) {
			t.Fatalf("%s has the addresses %v: %v", who, got, err)
		}
	}

	viewer := join(identity.Viewer)
	if got, err := report(viewer); len(got) > 0 || err != nil {
		t.Fatalf("a viewer has the addresses %v: %v", got, err)
	}
	balancer := join(identity.Balancer)
	wantTrusted("the balancer", balancer)
	if _, err := report(viewer); client.Reason(err) != "REVOKED" {
		t.Errorf("the viewer that had the balancer's name: %v", err)
	}

	key, public, err := identity.NewKey()
	must(err)
	renewed, err := v1.NewCertificateServiceClient(g.client(balancer, address)).RenewCertificate(g.within(), &v1.RenewCertificateRequest{PublicKey: public})
	must(err)
	folder := t.TempDir()
	must(identity.In(folder).Replace(renewed.GetCertificate().GetAuthorities(), renewed.GetCertificate().GetCertificate(), key))
	wantTrusted("the renewed certificate", folder)

	users, err := v1.NewUserServiceClient(admin).ListUsers(g.within(), &v1.ListUsersRequest{})
	must(err)
	if !slices.ContainsFunc(users.GetUsers(), func(u *v1.User) bool { return u.GetName() == "host-lb" && u.GetRevokeTime() == nil }) {
		t.Errorf("the balancer is not among the valid users: %v", users)
	}
}
