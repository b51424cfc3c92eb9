package versions

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/integration/rig/require"
)

func TestAStartWaitsOnlyWhileDpkgWorksOnTheDaemon(t *testing.T) {
	require.Real(t)
	if _, err := exec.LookPath("dpkg-query"); err != nil {
		t.Skip(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	h := &dpkgHold{Database: t.TempDir(), Files: func() []string { return []string{"/usr/sbin/mail", "/opt/script"} }}
	must(os.Mkdir(filepath.Join(h.Database, "info"), 0o755))
	must(os.WriteFile(filepath.Join(h.Database, "info/mail-core.list"), []byte("/sbin/mail\n"), 0o644))
	lock, err := os.Create(filepath.Join(h.Database, "lock-frontend"))
	must(err)
	defer lock.Close()
	const entry = "Package: %s\nSource: %s\nStatus: install ok %s\nVersion: 1\nArchitecture: all\n\n"
	now := time.Now()
	for _, step := range []struct {
		when, status string
		lock         int16
		after        time.Duration
		want         error
	}{
		{"another package", "installed", unix.F_WRLCK, 0, nil},
		{"a package of the same source", "half-configured", unix.F_WRLCK, 0, ErrInstalling},
		{"before the limit", "unpacked", unix.F_WRLCK, longestDpkgHold - time.Second, ErrInstalling},
		{"at the limit", "unpacked", unix.F_WRLCK, time.Second, nil},
		{"dpkg has failed", "unpacked", unix.F_UNLCK, 0, nil},
		{"its next run", "unpacked", unix.F_WRLCK, 0, ErrInstalling},
	} {
		status := fmt.Sprintf(entry+entry+entry, "mail-core", "mail", "installed", "mail-imapd", "mail", step.status, "editor", "editor", "unpacked")
		must(os.WriteFile(filepath.Join(h.Database, "status"), []byte(status), 0o644))
		must(unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: step.lock})) // unlike F_SETLK, this process sees it too
		now = now.Add(step.after)
		if err := h.Check(t.Context(), now); !errors.Is(err, step.want) {
			t.Errorf("%s: got %v, want %v", step.when, err, step.want)
		}
	}
}
