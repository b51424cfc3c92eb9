package server

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func TestATokenForBackupsGivesOnlyWhatABackupNeeds(t *testing.T) {
	t.Parallel()
	g := startOwn(t)
	address := g.members[0].address
	secret, hash := identity.NewSecret()
	admin := g.client("admin", address)
	created, err := v1.NewAuthorityServiceClient(admin).CreateToken(g.within(), &v1.CreateTokenRequest{
		Kind: v1.TokenKind_TOKEN_KIND_BACKUP, Uses: 1, SecretHash: hash, Lifetime: durationpb.New(time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	token := identity.Token{Role: identity.Backup, Cluster: testCluster, Secret: secret, Members: []string{address}, Fingerprints: created.GetFingerprints()}
	dir := t.TempDir()
	joined, err := client.Join(g.within(), client.Config{}, token, "vault")
	if err == nil {
		err = joined.Store(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	g.files = func(string) identity.Files { return identity.In(dir) }
	host := g.client("vault", address)

	snapshot, err := v1.NewClusterServiceClient(host).SaveSnapshot(g.within(), &v1.SaveSnapshotRequest{})
	if err == nil {
		_, err = snapshot.Recv()
	}
	if err != nil {
		t.Errorf("a snapshot: %v", err)
	}
	if _, err := v1.NewFreezeServiceClient(host).CreateFreeze(g.within(), &v1.CreateFreezeRequest{}); client.Reason(err) != string(rpcerror.WrongRole) {
		t.Errorf("a freeze: %v", err)
	}

	export := func(caller *client.Client) error {
		_, err := v1.NewCertificateServiceClient(caller).ExportAuthority(g.within(), &v1.ExportAuthorityRequest{Passphrase: "walnut orbit lantern"})
		return err
	}
	if err := export(host); err != nil {
		t.Fatalf("the first recovery file: %v", err)
	}
	// The members are on loopback, so they would not count a confirmation of this host.
	stored := &storev1.NoteBackup{Kind: v1.BackupKind_BACKUP_KIND_RECOVERY_FILE, Address: "192.0.2.9"}
	if _, err := g.members[0].member.leader.Propose(g.within(), "", "", fsm.Command(stored)); err != nil {
		t.Fatal(err)
	}
	if err := export(host); client.Reason(err) != string(rpcerror.WrongRole) {
		t.Errorf("a second recovery file: %v", err)
	}
	if err := export(admin); err != nil {
		t.Errorf("an admin's recovery file: %v", err)
	}
}
