package authority

import (
	"bytes"
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// cluster returns a signer whose state has the authority of a new cluster.
func cluster(t *testing.T) *Signer { return clusterAt(t, time.Now()) }

// clusterAt does the same for a leader whose clock shows another time.
func clusterAt(t *testing.T, now time.Time, more ...*storev1.Command) *Signer {
	t.Helper()
	dir := t.TempDir()
	if err := Create(dir, "c", "m1", time.Hour); err != nil {
		t.Fatal(err)
	}
	made, err := Unrecorded(dir)
	if err != nil || made == nil {
		t.Fatalf("unrecorded: %v, %v", made, err)
	}
	machine := fsm.New()
	for i, c := range append([]*storev1.Command{
		{Command: &storev1.Command_InitCluster{InitCluster: &storev1.InitCluster{Cluster: &v1.Cluster{Id: "id", Name: "c"}}}},
		{Command: &storev1.Command_PutAuthorities{PutAuthorities: &storev1.PutAuthorities{Authorities: made}}},
	}, more...) {
		entry, err := fsm.EncodeEntry([]*storev1.Envelope{{Schema: fsm.Schema, ClusterId: "id", Time: timestamppb.New(now), Command: c}})
		if err != nil {
			t.Fatal(err)
		}
		if results, err := machine.Apply(uint64(i+1), entry); err != nil || results[0].GetRefusal() != nil {
			t.Fatalf("command %d: %v, %v", i, results, err)
		}
	}
	return &Signer{Dir: dir, Machine: machine, Fresh: func(context.Context) error { return nil }}
}

func sign(t *testing.T, s *Signer) error {
	t.Helper()
	_, public, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.Sign(t.Context(), Request{Identity: identity.Identity{Cluster: "c", Role: identity.Agent, Name: "node-1"}, PublicKey: public})
	return err
}

func TestAStolenSnapshotCannotIssueCertificates(t *testing.T) {
	s := cluster(t)
	if err := sign(t, s); err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if _, err := s.Machine.Snapshot().WriteTo(&snapshot); err != nil {
		t.Fatal(err)
	}
	key, err := s.UnsealKey()
	if err != nil {
		t.Fatal(err)
	}
	sealed := s.Machine.State().Authorities().GetAuthorities()[0]
	owner, err := unseal(sealed, key)
	if err != nil {
		t.Fatal(err)
	}
	_, private, err := owner.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(snapshot.Bytes(), key) || bytes.Contains(snapshot.Bytes(), private) {
		t.Error("the snapshot has a key in the clear")
	}
	thief := &Signer{Dir: t.TempDir(), Machine: fsm.New(), Fresh: s.Fresh}
	if err := thief.Machine.Restore(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := sign(t, thief); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the key: %v", err)
	}
	if err := WriteUnsealKey(thief.Dir, newUnsealKey()); err != nil {
		t.Fatal(err)
	}
	if err := sign(t, thief); err == nil {
		t.Error("a certificate was issued with another key")
	}
}

func TestTheRecoveryFileNeedsItsPassphrase(t *testing.T) {
	s := cluster(t)
	file, err := s.Export("correct horse battery")
	if err != nil {
		t.Fatal(err)
	}
	dir, authorities := t.TempDir(), s.Machine.State().Authorities()
	if _, err := OpenRecoveryFile(authorities, file, "wrong horse battery", "c"); !errors.Is(err, ErrPassphrase) {
		t.Errorf("wrong passphrase: %v", err)
	}
	recovered, err := OpenRecoveryFile(authorities, file, "correct horse battery", "c")
	if err != nil {
		t.Fatal(err)
	}
	if err := recovered.Write(dir, "m2", nil); err != nil {
		t.Fatal(err)
	}
	if err := identity.In(dir).CheckMember("c", "m2"); err != nil {
		t.Errorf("the new member's certificate: %v", err)
	}
}

func TestARevokedPartyGetsNoNewCertificateByItself(t *testing.T) {
	revoked := time.Now().Add(-time.Minute)
	s := clusterAt(t, revoked, &storev1.Command{Command: &storev1.Command_RevokeCertificates{
		RevokeCertificates: &storev1.RevokeCertificates{Party: "agent/node-1"},
	}})
	_, public, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		what   string
		proven time.Time
		want   error
	}{
		{"a certificate from before the revocation", revoked.Add(-time.Hour), identity.ErrRevoked},
		{"a token that was used at the same moment", revoked, identity.ErrRevoked},
		{"a token that was used later", revoked.Add(time.Second), nil},
		{"an admin's decision", time.Time{}, nil},
	} {
		r := Request{Identity: identity.Identity{Cluster: "c", Role: identity.Agent, Name: "node-1"}, PublicKey: public, Proven: tt.proven}
		if _, err := s.Sign(t.Context(), r); !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.what, err, tt.want)
		}
		if _, err := s.SignOwn(t.Context(), r); !errors.Is(err, tt.want) {
			t.Errorf("%s, for a member itself: %v, want %v", tt.what, err, tt.want)
		}
	}
}

// The clock of the member that signs may be ahead of the leader's, which dates revocations.
func TestALaterRevocationCoversACertificateOfAMemberWhoseClockIsAhead(t *testing.T) {
	leader := time.Now().Add(-time.Hour)
	for validity, covered := range map[time.Duration]bool{90 * 24 * time.Hour: true, time.Minute: false} {
		if begin := beginning(leader, validity); begin.After(leader) == covered {
			t.Errorf("valid for %s: it begins at %s, the leader's time is %s", validity, begin, leader)
		}
	}
}

func TestTheAuthorityIsReplacedLongBeforeItsEnd(t *testing.T) {
	s := cluster(t)
	now, year := s.Machine.State().Authorities(), 365*24*time.Hour
	for after, want := range map[time.Duration]bool{0: false, 7 * year: false, 8 * year: true, 11 * year: true} {
		if got := Ending(now, time.Now().Add(after)); got != want {
			t.Errorf("after %s: %v, want %v", after, got, want)
		}
	}
	next, err := s.BeginReplacement()
	if err != nil {
		t.Fatal(err)
	}
	if Ending(next, time.Now().Add(8*year)) {
		t.Error("a replacement in progress begins again")
	}
}
