package server

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/client/identity"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAViewersTokenDoesNotSpeakForAnotherBalancer(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	address := g.members[0].address
	admin := g.client("admin", address)
	secret, hash := identity.NewSecret()
	created, err := v1.NewAuthorityServiceClient(admin).CreateToken(g.within(), &v1.CreateTokenRequest{
		Kind: v1.TokenKind_TOKEN_KIND_VIEWER, Uses: 3, SecretHash: hash, Lifetime: durationpb.New(time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	token := identity.Token{Role: identity.Viewer, Cluster: testCluster, Secret: secret, Members: []string{address}, Fingerprints: created.GetFingerprints()}
	folders := map[string]string{"lb-1": t.TempDir(), "lb-2": t.TempDir()}
	for name, dir := range folders {
		joined, err := client.Join(g.within(), client.Config{}, token, name)
		if err == nil {
			err = joined.Store(dir)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	g.files = func(host string) identity.Files { return identity.In(folders[host]) }
	reportAsFirst := func(host string) error {
		_, err := v1.NewBackendServiceClient(g.client(host, address)).ReportRenderer(g.within(), &v1.ReportRendererRequest{Name: "lb-1"})
		return err
	}

	if err := reportAsFirst("lb-2"); client.Reason(err) != reasons.RendererOfOtherHost {
		t.Errorf("a report under the other's name: %v", err)
	}
	if err := reportAsFirst("lb-1"); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Join(g.within(), client.Config{}, token, "lb-1"); client.Reason(err) != reasons.RendererExists {
		t.Errorf("a join with the name of a live balancer: %v", err)
	}
	if _, err := client.Join(g.within(), client.Config{}, token, "lb-3"); err != nil {
		t.Errorf("the last use of the token: %v", err)
	}
}
