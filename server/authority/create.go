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
	storev1 "roster/proto/roster/store/v1"
)

// AdminFolder returns the folder with the certificate of the first admin.
func AdminFolder(dir string) string { return filepath.Join(dir, "admin") }

// Create creates the authority of a new cluster in the data folder of its first member.
// It also issues certificates for this member and the first admin. A validity of 0 means
// Validity. The member's certificate includes hosts, see Hosts.
func Create(dir, cluster, member string, validity time.Duration, hosts ...string) error {
	unsealKey := newUnsealKey()
	made, _, err := newAuthority(cluster, unsealKey)
	if err != nil {
		return err
	}
	authorities := &storev1.Authorities{Authorities: []*storev1.Authority{made}, Validity: durationpb.New(cmp.Or(validity, Validity))}
	if err := writeRecord(filepath.Join(dir, newFile), authorities); err != nil {
		return err
	}
	return writeFirst(dir, authorities, unsealKey, cluster, member, hosts)
}

// writeFirst writes the unseal key, and the certificates of the first member and an
// admin.
func writeFirst(dir string, a *storev1.Authorities, unsealKey []byte, cluster, member string, hosts []string) error {
	if err := WriteUnsealKey(dir, unsealKey); err != nil {
		return err
	}
	return errors.Join(
		writeCertificate(dir, a, unsealKey, identity.Identity{Cluster: cluster, Role: identity.Member, Name: member}, hosts),
		writeCertificate(AdminFolder(dir), a, unsealKey, identity.Identity{Cluster: cluster, Role: identity.Admin, Name: "admin"}, nil),
	)
}

func writeCertificate(dir string, a *storev1.Authorities, unsealKey []byte, who identity.Identity, hosts []string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make folder for a certificate: %w", err)
	}
	private, public, err := identity.NewKey()
	if err != nil {
		return err
	}
	issued, err := certify(a, unsealKey, Request{Identity: who, PublicKey: public, Hosts: hosts}, beginning(time.Now(), a.GetValidity().AsDuration()), time.Time{})
	if err != nil {
		return err
	}
	return identity.In(dir).Replace(issued.GetAuthorities(), issued.GetCertificate(), private)
}
