package filetrial

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

var self = Owner{UID: os.Geteuid()}

func TestAWriteLeavesNothingAndFollowsNoLink(t *testing.T) {
	dir := t.TempDir()
	mail, path := filepath.Join(dir, "mail"), filepath.Join(dir, "trial")
	if err := errors.Join(os.WriteFile(mail, []byte("kept"), 0o600), os.Symlink(mail, path), Write(path)); err != nil {
		t.Fatal(err)
	}
	left, _ := os.ReadDir(dir)
	if text, _ := os.ReadFile(mail); len(left) != 1 || string(text) != "kept" {
		t.Errorf("%v are left, and the mail is %q", left, text)
	}
}

func TestATrialHasOnlyTheRightsOfTheOwner(t *testing.T) {
	path, want := filepath.Join(t.TempDir(), "trial"), fs.ErrPermission
	if os.Geteuid() != 0 {
		want = ErrNoRights
	}
	var r Runner
	for range 20 {
		if err := r.Do(t.Context(), Owner{UID: 54321, GID: 54321}, func() error { return Write(path) }); !errors.Is(err, want) {
			t.Fatalf("as another account: %v, want %v", err, want)
		}
		if err := Write(path); err != nil {
			t.Fatalf("the agent has lost its rights: %v", err)
		}
	}
}

func TestNoTrialBeginsWhileOneHangs(t *testing.T) { synctest.Test(t, hangThreeTimes) }

func hangThreeTimes(t *testing.T) {
	var r Runner
	release, began := make(chan struct{}), make(chan struct{}, 3)
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err := r.Do(ctx, self, func() error {
			began <- struct{}{}
			<-release
			return fs.ErrClosed
		})
		if cancel(); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
	close(release)
	if err := r.Do(t.Context(), self, func() error { return nil }); err != nil || len(began) != 1 {
		t.Errorf("%v after %d trials that hang", err, len(began))
	}
}
