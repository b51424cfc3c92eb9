package agent

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestADamagedInstanceIDIsNotReplacedSilently(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "instance"), []byte("abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := openFolder(dir); err == nil {
		t.Fatal("opened")
	}
	if _, _, err := openFolder(dir); errors.Is(err, ErrFolderInUse) {
		t.Fatal("the lock was kept")
	}
}
