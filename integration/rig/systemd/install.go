package systemd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// useBackports is a hook of mmdebstrap. It takes a release, and how the names of some packages begin.
const useBackports = `sed -n "s/ %[1]s / %[1]s-backports /p" "$1/etc/apt/sources.list" >"$1/etc/apt/sources.list.d/backports.list"; ` +
	`printf "Package: %[2]s-*\nPin: release n=%[1]s-backports\nPin-Priority: 990\n" >"$1/etc/apt/preferences.d/backports"`

// Install returns the root folder of a Debian release with some packages. A test that runs
// again in its own network cannot reach the archive, and gets the folder from a variable.
// A release such as trixie-backports takes the first package and its family from the backports.
func Install(t *testing.T, release, packages string) string {
	first, _, _ := strings.Cut(strings.ReplaceAll(packages, "-", ","), ",")
	variable := strings.ToUpper("ROSTER_TEST_" + strings.ReplaceAll(release, "-", "_") + "_" + first)
	if root := os.Getenv(variable); root != "" {
		return root
	}
	root := filepath.Join(t.TempDir(), release)
	args := []string{"--variant=minbase", "--dpkgopt=force-unsafe-io", "--include=systemd,systemd-sysv,dbus,netbase,procps,nftables,ssl-cert," + packages}
	suite, backports := strings.CutSuffix(release, "-backports")
	if backports {
		args = append(args, "--setup-hook="+fmt.Sprintf(useBackports, suite, first))
	}
	if out, err := exec.Command("mmdebstrap", append(args, suite, root)...).CombinedOutput(); err != nil {
		t.Skipf("Debian cannot be installed here: %v\n%s", err, out[max(0, len(out)-1000):])
	}
	t.Setenv(variable, root)
	return root
}
