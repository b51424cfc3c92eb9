package command

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"roster/agent/daemon"
)

func TestALogThatIsALinkIsNeitherWrittenNorRead(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "shadow")
	if err := os.WriteFile(secret, []byte("root:hash\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Runner{Spec: daemon.Spec{Dir: t.TempDir()}}
	if err := os.Symlink(secret, r.LogPath()); err != nil {
		t.Fatal(err)
	}
	if f, err := r.OpenLog(); !errors.Is(err, unix.ELOOP) {
		t.Errorf("opened %v: %v", f, err)
	}
	if words := r.DescribeLog(0); strings.Contains(words, "hash") {
		t.Errorf("it shows the other file: %s", words)
	}
}
