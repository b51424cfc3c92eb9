package identity

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
)

// A renewal replaces one file that has both the certificate and its key. A reader must
// never combine the old certificate with the new key.
func TestACertificateCanBeReadWhileItIsReplaced(t *testing.T) {
	authority, err := NewAuthority("mail", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	versions := []Files{In(t.TempDir()), In(t.TempDir()), In(t.TempDir())}
	for _, f := range versions {
		issued, err := authority.Issue(Agent, "node-1", Issue{})
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Replace(authority.CAPEM(), issued.CertPEM, issued.KeyPEM); err != nil {
			t.Fatal(err)
		}
	}
	files, done := versions[2], make(chan struct{})
	var renewals errgroup.Group
	renewals.Go(func() error {
		for i := 0; ; i++ {
			select {
			case <-done:
				return nil
			default:
			}
			if err := os.Link(versions[i%2].Cert, files.Cert+".new"); err != nil {
				return err
			}
			if err := os.Rename(files.Cert+".new", files.Cert); err != nil {
				return err
			}
		}
	})
	for i := 0; i < 3000 && err == nil; i++ {
		_, err = files.Identity()
	}
	close(done)
	if renewErr := renewals.Wait(); err != nil || renewErr != nil {
		t.Errorf("reading: %v; replacing: %v", err, renewErr)
	}
}
