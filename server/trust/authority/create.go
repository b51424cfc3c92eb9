package authority

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
)

// AdminFolder returns the folder with the certificate of the first admin.
func AdminFolder(dir string) string { return filepath.Join(dir, "admin") }

// Create creates the authority of a new cluster in the data folder of its first member.
// It also issues certificates for this member and the first admin. A validity of 0 means
// Validity. The member's certificate includes hosts, see Hosts.
func Create(dir, cluster, member string, validity time.Duration, hosts ...string) error {
	first, err := NewFirst(cluster, validity)
	if err != nil {
		return err
	}
	return first.Write(dir, member, nil, hosts...)
}

// First is the authority for the first member of a new or restored cluster. It is only in
// memory until Write is called.
type First struct {
	cluster     string
	authorities *storev1.Authorities
	unsealKey   []byte
	// recorded means that the cluster's state has the authorities already.
	recorded bool
}

// NewFirst creates a new authority. A validity of 0 means Validity.
func NewFirst(cluster string, validity time.Duration) (*First, error) {
	if validity < 0 {
		return nil, fmt.Errorf("the validity of certificates is %s; fix: give a duration such as 2160h", validity)
	}
	unsealKey := newUnsealKey()
	made, _, err := newAuthority(cluster, unsealKey)
	if err != nil {
		return nil, err
	}
	authorities := &storev1.Authorities{Authorities: []*storev1.Authority{made}, Validity: durationpb.New(cmp.Or(validity, Validity))}
	return &First{cluster: cluster, authorities: authorities, unsealKey: unsealKey}, nil
}

// Write writes the unsealing key, and the certificates of the first member and its admins, to
// a data folder. revokedAt returns when the certificates of a party were last revoked, so
// that the new ones begin later. It may be nil.
func (f *First) Write(dir, member string, revokedAt func(party string) time.Time, hosts ...string) error {
	if !f.recorded {
		if err := writeRecord(filepath.Join(dir, newFile), f.authorities); err != nil {
			return err
		}
	}
	if err := WriteUnsealKey(dir, f.unsealKey); err != nil {
		return err
	}
	if revokedAt == nil {
		revokedAt = func(string) time.Time { return time.Time{} }
	}
	own := identity.Identity{Cluster: f.cluster, Role: identity.Member, Name: member}
	return errors.Join(f.writeCertificate(dir, own, hosts, own.RevokedAt(revokedAt)), f.writeAdmins(dir, member, revokedAt))
}

// WriteAdmins writes new certificates for the first admin and for root to the data folder of a member that has the state.
func WriteAdmins(dir, member string, state *fsm.State) error {
	unsealKey, err := readUnsealKey(dir)
	if err != nil {
		return err
	}
	f := &First{cluster: state.Cluster().GetName(), authorities: state.Authorities(), unsealKey: unsealKey}
	return f.writeAdmins(dir, member, state.RevokedAt)
}

func (f *First) writeAdmins(dir, member string, revokedAt func(party string) time.Time) error {
	admin, root := identity.Identity{Cluster: f.cluster, Role: identity.Admin, Name: "admin"}, identity.RootOf(f.cluster, member)
	return errors.Join(
		f.writeCertificate(AdminFolder(dir), admin, nil, admin.RevokedAt(revokedAt)),
		f.writeCertificate(RootFolder(dir), root, nil, root.RevokedAt(revokedAt)))
}

func (f *First) writeCertificate(dir string, who identity.Identity, hosts []string, revoked time.Time) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make folder for a certificate: %w", err)
	}
	private, public, err := identity.NewKey()
	if err != nil {
		return err
	}
	earliest := firstAfter(revoked)
	if time.Until(earliest) > time.Minute {
		return fmt.Errorf("the certificates of %s were revoked at %s, which is in the future; fix: set this host's clock", who.Party(), revoked.UTC().Format(time.RFC3339))
	}
	time.Sleep(time.Until(earliest)) // the certificate must be valid when the command ends
	begin := beginning(time.Now(), f.authorities.GetValidity().AsDuration())
	issued, err := certify(f.authorities, f.unsealKey, Request{Identity: who, PublicKey: public, Hosts: hosts}, begin, earliest)
	if err != nil {
		return err
	}
	return identity.In(dir).Replace(issued.GetAuthorities(), issued.GetCertificate(), private)
}

// KeyFiles returns the files with secret keys that a member's data folder may have.
func KeyFiles(dir string) []string {
	return []string{filepath.Join(dir, unsealFile), identity.In(AdminFolder(dir)).Key, identity.In(RootFolder(dir)).Key}
}
