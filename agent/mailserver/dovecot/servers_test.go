package dovecot

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// withServers starts MariaDB and OpenLDAP, which have the user ann@example.org. It then runs the test program $1
// with the pattern $2, and with the Dovecot in the folder $0. That has the account ann too.
const withServers = `ip link set lo up; mount -t tmpfs shm /dev/shm; cd /dev/shm; mkdir ldap; export TMPDIR=/dev/shm
mariadb-install-db --no-defaults --user=root --datadir=$PWD/sql --skip-test-db --innodb-log-file-size=4M >log 2>&1
mariadbd --no-defaults --user=root --datadir=$PWD/sql --socket=$PWD/socket --bind-address=127.0.0.1 --skip-name-resolve \
	--skip-innodb --default-storage-engine=Aria >>log 2>&1 &
printf 'include /etc/ldap/schema/%s.schema\n' core cosine inetorgperson >slapd.conf
printf '%s\n' 'modulepath /usr/lib/ldap' 'moduleload back_mdb' 'database mdb' 'suffix o=mail' "directory $PWD/ldap" >>slapd.conf
printf '%s\n' 'dn: o=mail' 'objectClass: organization' 'o: mail' '' 'dn: uid=ann,o=mail' 'objectClass: inetOrgPerson' \
	'cn: a' 'sn: a' 'uid: ann' 'mail: ann@example.org' 'userPassword: pw' | slapadd -q -f slapd.conf
slapd -f slapd.conf -h ldap://127.0.0.1/
timeout 60 sh -c 'until mariadb-admin --no-defaults -S socket --silent ping >>log; do sleep 0.1; done'
mariadb --no-defaults -S socket -e "CREATE DATABASE mail; CREATE USER mail IDENTIFIED BY 'mail'; GRANT SELECT ON mail.* TO mail;
	CREATE TABLE mail.users (name text, password text); INSERT INTO mail.users VALUES ('ann@example.org', '{PLAIN}pw')"
{ cat "$0/etc/passwd"; echo "ann:x:6000:6000::/dev/shm/home/ann:/bin/sh"; } >passwd
echo "ann:$(openssl passwd -6 pw):20000:0:99999:7:::" >shadow
install -d -o 6000 home/ann/Maildir; cp "$1" test
if [ "$0" != / ]; then mount --bind "$0" "$0"; mount -t proc proc "$0/proc"; mount --bind /dev/shm "$0/dev/shm"; fi
mount --bind passwd "$0/etc/passwd"; mount --bind shadow "$0/etc/shadow"
chroot "$0" dovecot --version
` + hasServers + `=1 chroot "$0" /dev/shm/test -test.v -test.parallel 20 -test.timeout 10m -test.run "$2"; exit`

// hasServers is the variable that is set inside withServers.
const hasServers = "ROSTER_TEST_DOVECOT_SERVERS"

// besideServers runs a test again in its own network, beside real databases. It reports whether the caller is
// that second run. The release is that of Debian whose Dovecot it uses, or "" for the installed one.
func besideServers(t *testing.T, release string) bool {
	if os.Getenv(hasServers) != "" {
		return true
	}
	require.Network(t)
	require.Platform(t)
	root := "/"
	if release != "" {
		require.Debian(t)
		root = systemd.Install(t, release, "dovecot-imapd,dovecot-mysql,dovecot-ldap,dovecot-auth-lua")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	_, selected, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	args := []string{"--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", withServers, root, self, "^" + t.Name() + "$/" + selected}
	out, err := exec.CommandContext(t.Context(), "unshare", args...).CombinedOutput()
	t.Logf("%s", out)
	if err != nil || strings.Contains(string(out), "--- SKIP") || !strings.Contains(string(out), "\n--- PASS") {
		t.Errorf("a test failed or was skipped, or none ran: %v", err)
	}
	return false
}

// cable passes connections to one of these databases, so that each test can lose it alone.
type cable struct {
	t *testing.T
	// host is its own address. It has the database's port.
	host, port string
	// held keeps SQL queries back while it is locked, as a lock on a table does.
	held sync.RWMutex

	mu   sync.Mutex
	open []io.Closer
}

var cables atomic.Int32

func newCable(t *testing.T, port string) *cable {
	c := &cable{t: t, host: fmt.Sprint("127.0.1.", cables.Add(1)), port: port}
	c.plug()
	t.Cleanup(c.cut)
	return c
}

func (c *cable) plug() {
	listener, err := net.Listen("tcp", net.JoinHostPort(c.host, c.port))
	if err != nil {
		c.t.Fatal(err)
	}
	c.add(listener)
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go c.pass(client)
		}
	}()
}

func (c *cable) pass(client net.Conn) {
	defer func() { _ = client.Close() }()
	server, err := net.Dial("tcp", "127.0.0.1:"+c.port)
	if err != nil {
		return
	}
	c.add(client, server)
	go func() {
		_, _ = io.Copy(client, server)
		_ = client.Close()
	}()
	buffer := make([]byte, 4096)
	for n, err := client.Read(buffer); err == nil; n, err = client.Read(buffer) {
		if bytes.Contains(buffer[:n], []byte("SELECT")) {
			c.held.RLock()
			_, _ = server.Write(buffer[:n])
			c.held.RUnlock()
		} else {
			_, _ = server.Write(buffer[:n])
		}
	}
	_ = server.Close()
}

func (c *cable) add(ends ...io.Closer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = append(c.open, ends...)
}

// cut ends all connections and refuses new ones, as a database does that has stopped.
func (c *cable) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, end := range c.open {
		_ = end.Close()
	}
	c.open = nil
}
