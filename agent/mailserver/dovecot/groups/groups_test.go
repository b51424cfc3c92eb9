package groups

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8") // the tests mostly wait until Dovecot sees a file
	os.Exit(m.Run())
}

// The other tests use the Dovecot of this host. This one repeats them in Debian 13.
func TestEverythingHoldsWithDovecot24(t *testing.T) {
	require.Long(t)
	repeatIn(t, "trixie")
}

func TestEverythingHoldsWithTheNewestDovecot(t *testing.T) {
	require.Slow(t)
	repeatIn(t, "trixie-backports")
}

// repeatIn runs the other tests in a release of Debian. With `-run TestEverythingHolds/NAME`, it runs only that one.
func repeatIn(t *testing.T, release string) {
	require.Debian(t)
	root := systemd.Install(t, release, "dovecot-submissiond,dovecot-imapd,dovecot-pop3d,dovecot-lmtpd,dovecot-managesieved,"+
		"dovecot-sqlite,dovecot-ldap,sqlite3,slapd")
	self, err := os.Executable()
	must(t, err)
	const script = `ip link set lo up; mount --bind "$0" "$0"; mount -t proc proc "$0/proc"; mount -t tmpfs shm "$0/dev/shm"
		cp "$1" "$0/dev/shm/test"; chroot "$0" dovecot --version
		TMPDIR=/tmp chroot "$0" /dev/shm/test -test.v -test.timeout 15m -test.skip TestEverythingHolds -test.run "$2"; exit`
	_, selected, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	out, err := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--kill-child", "sh", "-ec", script, root, self, selected).CombinedOutput()
	t.Logf("%s", out)
	if err != nil || strings.Contains(string(out), "\n--- SKIP") || !strings.Contains(string(out), "\n--- PASS") {
		t.Errorf("a test failed or was skipped, or none ran: %v", err)
	}
}
