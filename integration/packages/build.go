// Package packages tests the Debian package as operators use it: on booted hosts, with
// dpkg and systemd. It owns the packages that it builds, and the Debian that it installs
// in a folder. It must not know how the packages are made. Its functions are for one test
// at a time.
package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// once returns the path in a variable of the environment. If there is none, it makes the
// file and sets the variable. A test that runs again in its own network has no access to
// Debian's archive, so it uses what the first process made.
func once(t *testing.T, variable string, create func() string) string {
	t.Helper()
	path := os.Getenv(variable)
	if path == "" {
		path = create()
		t.Setenv(variable, path)
	}
	return path
}

// build builds the Debian package with a version, and returns its path.
func build(t *testing.T, version string) string {
	t.Helper()
	return once(t, "ROSTER_TEST_DEB_"+strings.ReplaceAll(version, ".", "_"), func() string {
		dist := t.TempDir()
		cmd := exec.Command("../../scripts/packages/build.sh")
		cmd.Env = append(os.Environ(), "VERSION="+version, "DIST="+dist, "ARCHS="+runtime.GOARCH, "FORMATS=deb")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build the package: %v\n%s", err, out)
		}
		found, _ := filepath.Glob(filepath.Join(dist, "roster_"+version+"*.deb"))
		if len(found) != 1 {
			t.Fatalf("the packages are %v", found)
		}
		return found[0]
	})
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// debian installs a minimal Debian in a folder, and returns the folder.
func debian(t *testing.T) string {
	t.Helper()
	return once(t, "ROSTER_TEST_DEBIAN", func() string {
		root := filepath.Join(t.TempDir(), "debian")
		cmd := exec.Command("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io", "--include=systemd,systemd-sysv,nftables", "stable", root)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Skipf("Debian cannot be installed here: %v\n%s", err, out[max(0, len(out)-1000):])
		}
		return root
	})
}
