// Package require decides which command runs a test, and what the test does if the machine
// lacks something that it needs. It is then skipped with a reason, or fails if ROSTER_REQUIRE
// names the missing thing. The package owns the levels of tests and the words of
// ROSTER_REQUIRE. It must not know any test.
package require

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// These are the words of ROSTER_REQUIRE, which are separated by commas.
const (
	// WordDaemons requires Dovecot, Postfix, HAProxy and promtool, and the right to run them.
	WordDaemons = "daemons"
	// WordRoot requires user id 0.
	WordRoot = "root"
	// WordNetwork requires that a test can create network namespaces, with iptables and
	// nftables.
	WordNetwork = "network"
	// WordSystemd requires that systemd can boot systems in their own namespaces, with
	// Apache.
	WordSystemd = "systemd"
	// WordBrowser requires Chromium.
	WordBrowser = "browser"
	// WordPython requires the Python of .python-version.
	WordPython = "python"
	// WordSlow requires the tests that ROSTER_TEST_SLOW enables.
	WordSlow = "slow"
)

// PostfixMaster is the path of Postfix's main process on Debian.
const PostfixMaster = "/usr/lib/postfix/sbin/master"

func required(word string) bool {
	return slices.Contains(strings.FieldsFunc(os.Getenv("ROSTER_REQUIRE"), func(r rune) bool { return r == ',' || r == ' ' }), word)
}

// skipOrFail skips the test, or fails it if ROSTER_REQUIRE has the word.
func skipOrFail(t testing.TB, word, reason string) {
	t.Helper()
	if required(word) {
		t.Fatalf("ROSTER_REQUIRE names %s: %s", word, reason)
	}
	t.Skipf("needs %s: %s", word, reason)
}

// Root skips the test unless it runs as user id 0.
func Root(t testing.TB) {
	t.Helper()
	mustHaveLevel(t)
	if os.Getuid() != 0 {
		skipOrFail(t, WordRoot, "not running as root")
	}
}

// Network skips the test unless it can create its own networks.
func Network(t testing.TB) {
	t.Helper()
	Processes(t)
	if os.Getuid() != 0 {
		skipOrFail(t, WordNetwork, "network namespaces need root")
	}
	for _, program := range []string{"ip", "iptables", "nft", "unshare"} {
		if _, err := exec.LookPath(program); err != nil {
			skipOrFail(t, WordNetwork, program+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
	if out, err := exec.Command("unshare", "--net", "true").CombinedOutput(); err != nil {
		skipOrFail(t, WordNetwork, "this machine lets nobody make one: "+strings.TrimSpace(string(out)))
	}
}

// Daemons skips the test unless Dovecot and Postfix are installed and may run.
func Daemons(t testing.TB) {
	t.Helper()
	Processes(t)
	if os.Getuid() != 0 {
		skipOrFail(t, WordDaemons, "Postfix runs as root only")
	}
	for _, program := range []string{"dovecot", "doveadm", "postfix", PostfixMaster} {
		if _, err := exec.LookPath(program); err != nil {
			skipOrFail(t, WordDaemons, program+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
	installed(t, "/usr/bin/sqlite3", "/usr/lib/postfix/postfix-sqlite.so", "/usr/lib/dovecot/modules/auth/libdriver_sqlite.so")
}

// Platform skips the test unless the servers that the test platform's mail hosts depend on are installed.
func Platform(t testing.TB) {
	t.Helper()
	Daemons(t)
	HAProxy(t)
	installed(t, "/usr/lib/postgresql", "/usr/sbin/slapd", "/usr/sbin/unbound", "/usr/sbin/opendkim", "/usr/sbin/postgrey",
		"/usr/bin/fail2ban-client", "/usr/bin/sievec", "/usr/lib/dovecot/lmtp",
		"/usr/lib/postfix/postfix-pgsql.so", "/usr/lib/dovecot/modules/auth/libdriver_pgsql.so",
		"/usr/sbin/mariadbd", "/usr/lib/postfix/postfix-mysql.so", "/usr/lib/dovecot/modules/auth/libdriver_mysql.so", "/usr/bin/rspamd",
		"/usr/lib/postfix/postfix-ldap.so", "/usr/lib/dovecot/modules/auth/libauthdb_ldap.so")
}

func installed(t testing.TB, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, err := os.Stat(path); err != nil {
			skipOrFail(t, WordDaemons, path+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
}

// Systemd skips the test unless it can boot a system with mail daemons.
func Systemd(t testing.TB) {
	t.Helper()
	Processes(t)
	if os.Getuid() != 0 {
		skipOrFail(t, WordSystemd, "it needs root")
	}
	for _, program := range []string{"systemd-nspawn", "nsenter", "dovecot", PostfixMaster, "apache2ctl"} {
		if _, err := exec.LookPath(program); err != nil {
			skipOrFail(t, WordSystemd, program+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
}

// Fences skips the test unless it can boot a system with fence agents and their simulators.
func Fences(t testing.TB) {
	t.Helper()
	Systemd(t)
	installed(t, "/usr/sbin/fence_ipmilan", "/usr/bin/ipmitool", "/usr/bin/ipmi_sim", "/usr/bin/virsh")
}

// Debian skips the test unless it can install Debian in a folder, and build packages for
// it.
func Debian(t testing.TB) {
	t.Helper()
	Systemd(t)
	for _, program := range []string{"mmdebstrap", "dpkg"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
}

// HAProxy skips the test unless HAProxy is installed.
func HAProxy(t testing.TB) {
	t.Helper()
	Processes(t)
	if _, err := exec.LookPath("haproxy"); err != nil {
		skipOrFail(t, WordDaemons, "haproxy is not installed (scripts/install-test-daemons.sh installs it)")
	}
}

// NameServers skips the test unless BIND, its tools and Unbound are installed.
func NameServers(t testing.TB) {
	t.Helper()
	Processes(t)
	for _, program := range []string{"named", "named-checkzone", "tsig-keygen", "knotd", "nsd", "unbound"} {
		if _, err := exec.LookPath(program); err != nil {
			skipOrFail(t, WordDaemons, program+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
}

// Nginx skips the test unless nginx is installed, and may have a network of its own.
func Nginx(t testing.TB) {
	t.Helper()
	Network(t)
	if _, err := exec.LookPath("nginx"); err != nil {
		skipOrFail(t, WordDaemons, "nginx is not installed (scripts/install-test-daemons.sh installs it)")
	}
}

// Promtool skips the test unless the command line of Prometheus is installed.
func Promtool(t testing.TB) {
	t.Helper()
	mustHaveLevel(t)
	if _, err := exec.LookPath("promtool"); err != nil {
		skipOrFail(t, WordDaemons, "promtool is not installed (scripts/install-test-daemons.sh installs it)")
	}
}

// TLSClients skips the test unless curl and Python are installed.
func TLSClients(t testing.TB) {
	t.Helper()
	mustHaveLevel(t)
	for _, program := range []string{"curl", "python3"} {
		if _, err := exec.LookPath(program); err != nil {
			skipOrFail(t, WordDaemons, program+" is not installed (scripts/install-test-daemons.sh installs it)")
		}
	}
}

// Browser skips the test unless Chromium is installed.
func Browser(t testing.TB) {
	t.Helper()
	Processes(t)
	if _, err := exec.LookPath("chromium"); err != nil {
		skipOrFail(t, WordBrowser, "chromium is not installed (scripts/install-test-daemons.sh installs it)")
	}
}

// UnderRace reports whether this test runs under the race detector.
func UnderRace() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// ScriptTools skips the test without jq, protoc and Debian's packages for Python, which the examples need.
func ScriptTools(t testing.TB) {
	t.Helper()
	installed(t, "/usr/bin/jq", "/usr/bin/protoc", "/usr/bin/grpc_python_plugin", "/usr/bin/openssl")
	for _, module := range []string{"grpc", "google/protobuf", "yaml"} {
		installed(t, "/usr/lib/python3/dist-packages/"+module)
	}
}

// Python returns the virtual environment of scripts/install-test-python.sh, or skips the test.
func Python(t testing.TB) (folder string) {
	t.Helper()
	mustHaveLevel(t)
	cache, err := os.UserCacheDir()
	if err != nil {
		skipOrFail(t, WordPython, err.Error())
	}
	folder = filepath.Join(cache, "roster", "python")
	if _, err := os.Stat(filepath.Join(folder, "requirements.txt")); err != nil {
		skipOrFail(t, WordPython, folder+" is not installed (scripts/install-test-python.sh installs it)")
	}
	return folder
}
