package client_test

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

func TestARenewalAnnouncesFilesThatAnotherProgramHasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := identity.In(t.TempDir())
		join := func() {
			authority, err := identity.NewAuthority("c", 0)
			if err != nil {
				t.Fatal(err)
			}
			issued, err := authority.Issue(identity.Member, "m1", identity.Issue{})
			if err == nil {
				err = files.Replace(authority.CAPEM(), issued.CertPEM, issued.KeyPEM)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		join()
		var announced atomic.Int32
		r := client.NewRenewal(files)
		r.Logger, r.Renewed = slog.New(slog.DiscardHandler), func() { announced.Add(1) }
		go r.Run(t.Context())
		synctest.Wait()
		join()
		time.Sleep(time.Hour)
		if n := announced.Load(); n != 1 {
			t.Errorf("the new files were announced %d times", n)
		}
	})
}

func TestARenewalAsksForNoCertificateThatItCannotStore(t *testing.T) {
	r := client.NewRenewal(identity.In(filepath.Join("renewal_test.go", "folder")))
	r.Ask = func(context.Context, []byte) (*v1.Certificate, error) {
		t.Error("it asks")
		return nil, context.Canceled
	}
	if r.Renew(t.Context()) == nil {
		t.Error("there is no error")
	}
}
