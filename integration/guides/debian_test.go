package guides

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"roster/integration/rig/program"
)

// prepared is the variable that names the folder which prepare filled. A test that runs
// again in its own network cannot reach Debian's archive, so it uses that folder.
const prepared = "ROSTER_TEST_GUIDES"

// base is what a Debian server has before the first guide begins.
const base = "systemd,systemd-sysv,dbus,netbase,iproute2,procps,curl,ca-certificates,openssl,openssh-server"

// prepare returns a folder with Roster's package, a Stalwart, and a fresh Debian. The cache
// of that Debian's apt has the packages that the pages install.
func prepare(t *testing.T) string {
	t.Helper()
	if dir := os.Getenv(prepared); dir != "" {
		return dir
	}
	dir := t.TempDir()
	t.Setenv(prepared, dir)
	run := func(argv ...string) {
		t.Helper()
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
		}
	}
	root := filepath.Join(dir, "debian")
	if out, err := exec.Command("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io", "--include="+base,
		"--skip=cleanup/apt/lists", "--skip=cleanup/apt/cache", "bookworm", root).CombinedOutput(); err != nil {
		t.Skipf("Debian cannot be installed here: %v\n%s", err, out[max(0, len(out)-1000):])
	}
	installs := regexp.MustCompile(`(?m)^apt install (?:\./roster\.deb )?(.*)`)
	for _, page := range pages(t) {
		for _, b := range blocks(t, page) {
			for _, m := range installs.FindAllStringSubmatch(b.Text, -1) {
				run(append([]string{"chroot", root, "apt-get", "install", "--yes", "--download-only"}, strings.Fields(m[1])...)...)
			}
		}
	}
	run(append([]string{"chroot", root, "apt-get", "install", "--yes", "--download-only", "--no-install-recommends"}, strings.Fields("haproxy dovecot-lmtpd "+operatorsTools)...)...)
	run("chroot", root, "sh", "-ec", `cd /root
		ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519
		cp .ssh/id_ed25519.pub .ssh/authorized_keys
		echo StrictHostKeyChecking accept-new >.ssh/config
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail.example.org -addext subjectAltName=DNS:mail.example.org -keyout tls.key -out tls.crt
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=store.example.org -addext subjectAltName=DNS:store.example.org \
			-addext basicConstraints=critical,CA:FALSE -keyout store.key -out store.crt
		cp tls.crt store.crt /usr/local/share/ca-certificates; update-ca-certificates
		rm /etc/resolv.conf; touch /etc/resolv.conf`)

	run("env", "VERSION=1.0.0", "DIST="+dir, "ARCHS="+runtime.GOARCH, "FORMATS=deb", "../../scripts/packages/build.sh")
	home := filepath.Join(root, "root")
	run("sh", "-c", `mv "$0"/roster_*.deb "$1"/roster.deb`, dir, home)
	stalwart, err := program.Find(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	run("cp", stalwart.Path, filepath.Join(dir, "stalwart"))
	run("go", "build", "-o", filepath.Join(home, "fake-stalwart"), "roster/integration/rig/fakestalwart/cmd/stalwart")
	run("tar", "-I", "gzip -1", "-cf", filepath.Join(home, "stalwart.tar.gz"), "-C", dir, "stalwart")
	return dir
}

// prepareDebian13 adds a Debian 13 with Postfix, Dovecot and Roster's package to the folder
// of prepare, unless it is there.
func prepareDebian13(t *testing.T, dir string) {
	t.Helper()
	root := filepath.Join(dir, "trixie")
	if _, err := os.Stat(root); err == nil {
		return
	}
	if out, err := exec.Command("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io",
		"--include="+base+",nftables,ssl-cert,postfix,dovecot-imapd,dovecot-lmtpd", "trixie", root).CombinedOutput(); err != nil {
		t.Skipf("Debian cannot be installed here: %v\n%s", err, out[max(0, len(out)-1000):])
	}
	if err := os.Link(filepath.Join(dir, "debian", "root", "roster.deb"), filepath.Join(root, "root/roster.deb")); err != nil {
		t.Fatal(err)
	}
}
