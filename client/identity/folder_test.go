package identity

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"roster/integration/rig/require"
)

func TestRootGivesAwayNoFileBehindALink(t *testing.T) {
	require.Real(t)
	require.Root(t)
	const other = 12345
	dir, elsewhere := t.TempDir(), t.TempDir()
	secret, own := filepath.Join(elsewhere, "secret"), filepath.Join(dir, "own")
	for _, path := range []string{secret, own} {
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(elsewhere, filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(dir, other, other); err != nil {
		t.Fatal(err)
	}
	if err := KeepOwner(dir, own); err != nil {
		t.Fatal(err)
	}
	if err := KeepOwner(dir, filepath.Join(dir, "link", "secret")); err == nil {
		t.Error("a link out of the folder was followed")
	}
	for path, want := range map[string]uint32{own: other, secret: 0} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if uid := info.Sys().(*syscall.Stat_t).Uid; uid != want {
			t.Errorf("%s belongs to user %d, want %d", path, uid, want)
		}
	}
}
