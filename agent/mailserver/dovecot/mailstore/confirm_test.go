package mailstore

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"roster/agent/health/filetrial"
	"roster/internal/health/checkpart"
)

// customers is a user database. The first of its users in the alphabet is checked.
type customers map[string]Location

func (c customers) Stamp(context.Context) string          { return "" }
func (c customers) Active(context.Context) []string       { return slices.Sorted(maps.Keys(c)) }
func (c customers) Listed(context.Context, bool) []string { return nil }

func (c customers) OfUser(_ context.Context, user string) (Location, error) { return c[user], nil }
func (c customers) OfConfig(context.Context) (Location, error)              { return Location{}, ErrNoLocation }

// Not every kernel has quotas, so this test gives the error itself.
func TestOnlyTheQuotaOfAnAccountThatCustomersShareMakesTheStoreFull(t *testing.T) {
	const own, shared = "own", "shared"
	for name, c := range map[string]struct {
		users   []string
		account string
		used    []string
		want    error
	}{
		"another customer has room": {[]string{"u@a", "u@b"}, own, []string{"u@a"}, nil},
		"no other one is known":     {[]string{"u@a"}, own, []string{"u@a"}, checkpart.ErrNotTried},
		"both have no room":         {[]string{"u@a", "u@b"}, own, []string{"u@a", "u@b"}, checkpart.ErrNotTried},
		"both have one account":     {[]string{"u@a", "u@b"}, shared, []string{"u@a", "u@b"}, checkpart.ErrFull},
	} {
		dir, all := t.TempDir(), customers{}
		if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
			t.Fatal(err)
		}
		for i, user := range c.users {
			owner := filetrial.Owner{UID: 6001}
			if c.account == own {
				owner.UID += i
			}
			folder := filepath.Join(dir, user)
			if err := os.Mkdir(folder, 0o755); err != nil {
				t.Fatal(err)
			}
			all[user] = Location{User: user, Mail: folder, Above: folder, Owner: &owner}
		}
		s := New(Config{Record: filepath.Join(dir, "record"), Finder: all})
		write := func(p place) error {
			if slices.Contains(c.used, p.User) {
				return unix.EDQUOT
			}
			return nil
		}
		if got := s.sample(t.Context(), checkpart.Attempt{}, &s.writeFinding, write, s.judgeWrite); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
