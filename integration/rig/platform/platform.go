// Package platform builds a mail platform as operators have it, from Debian's packages and with
// their default limits. Each mail host runs Postfix, a milter and Dovecot, with SASL, LMTP, aliases,
// quota, Sieve, an auth cache and a certificate chain. The hosts share one mail store. A further host
// has the user database, the resolver, and the MX of another domain.
//
// Begin with Start. A test that must act between its steps calls New, Adopt, Serve and Balance.
// Client has the work of users, and Host has the faults. The folder scripts has all configs.
//
// Each host has its own network, processes and files, and no packet leaves the test. The package
// uses Roster only through its command line. A Platform belongs to one test.
package platform

import (
	"cmp"
	"crypto/x509"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

//go:embed scripts
var scripts embed.FS

// Bound is the longest time to wait for anything, even on a busy machine.
const Bound = 3 * time.Minute

// Directory is a kind of user database.
type Directory string

// The user databases are PostgreSQL, OpenLDAP and MariaDB. Only MariaDB also has the domains; see Database.
const (
	SQL     Directory = "sql"
	LDAP    Directory = "ldap"
	MariaDB Directory = "mariadb"
)

// Packages are those that a mail host needs, without the options Greylisting and Fail2ban.
const Packages = "dovecot-imapd,dovecot-pop3d,dovecot-lmtpd,dovecot-managesieved,dovecot-submissiond,dovecot-pgsql,dovecot-ldap," +
	"dovecot-mysql,postfix,postfix-pgsql,postfix-ldap,postfix-mysql,opendkim,rspamd,iproute2"

// Options describes a platform.
type Options struct {
	// Hosts is the number of mail hosts. 0: two.
	Hosts int
	// Directory has the users. Empty: SQL.
	Directory Directory
	// Greylisting adds Postgrey to port 25. Fail2ban adds jails that exempt the balancer.
	Greylisting, Fail2ban bool
	// Rspamd adds rspamd as a second milter. It adds the header X-Spam-Status, and asks no other server.
	Rspamd bool
	// Header confirms the question of the join, so that the daemons get ports with the PROXY header.
	Header bool
	// NoBalancer leaves --balancer out of the join.
	NoBalancer bool
	// MayCrash lets the test pass although Dovecot crashes. Such a test judges Host.Crashes itself.
	MayCrash bool
	// Configure has shell commands that run on each mail host before its daemons start.
	Configure string
	// Release is the version of Roster that the cluster runs until UpgradeMember and Agent.Upgrade. Empty: this build.
	Release string
	// Root is the folder of a Debian with Packages, whose programs the mail hosts run. Empty: that of
	// ROSTER_TEST_MAIL_ROOT, or else this machine.
	Root string
}

// Platform is the hosts, and a cluster with one member.
type Platform struct {
	*cluster.Cluster
	T       *testing.T
	Network *netns.Network
	// Hosts are mail-1, mail-2 and so on. Backend has their remote servers.
	Hosts   []*Host
	Backend *Host
	// Balancer listens at netns.Hub. It is nil before Balance.
	Balancer *haproxy.Proxy
	// Shared is a folder that all hosts see. It has the authority root.pem, and the certificates
	// chain.pem, leaf.pem and expired.pem for the hosts' key.
	Shared string

	options Options
	// current is this build of roster.
	current         string
	roots           *x509.CertPool
	users, messages atomic.Int64
}

// Start returns a platform whose hosts serve everything behind the balancer. It may return nil, as New does.
func Start(t *testing.T, options Options) *Platform {
	t.Helper()
	p := New(t, options)
	if p == nil {
		return nil
	}
	p.Adopt()
	p.Serve()
	p.Balance()
	return p
}

// New starts the member and all daemons, but no agent. It runs the test again in its own network.
// In the first process it returns nil, and the test must return.
func New(t *testing.T, options Options) *Platform {
	t.Helper()
	require.Platform(t)
	network, inside := netns.Enter(t)
	if !inside {
		return nil
	}
	options.Directory = cmp.Or(options.Directory, SQL)
	options.Root = cmp.Or(options.Root, os.Getenv("ROSTER_TEST_MAIL_ROOT"))
	p := &Platform{Network: network, T: t, options: options, current: cluster.Binary(t)}
	if options.Release != "" {
		released, _ := cluster.Release(t, "../..", options.Release)
		p.useProgram(released)
	}
	started := p.startHosts()
	p.Cluster = site.On(t, network, site.OwnAuthority()).Cluster
	p.Must(started())
	return p
}

// Twin starts a second, equal set of hosts in the same network, with its own backend and store. It
// has no cluster, so it is for a test without Roster.
func (p *Platform) Twin() *Platform {
	p.T.Helper()
	twin := &Platform{Network: p.Network, T: p.T, options: p.options}
	p.Must(twin.startHosts()())
	return twin
}

// startHosts boots the hosts. started waits until their daemons run.
func (p *Platform) startHosts() (started func() error) {
	options := p.options
	p.makeShared()
	for i := range cmp.Or(options.Hosts, 2) {
		p.Hosts = append(p.Hosts, p.newHost(fmt.Sprint("mail-", i+1)))
	}
	p.Backend = p.newHost("backend")

	var starting errgroup.Group
	p.Backend.boot()
	starting.Go(func() error { return p.Backend.runAll(script("backend")) })
	for _, h := range p.Hosts {
		h.root = options.Root
		h.boot()
		series := h.Sh("dovecot --version")[:len("2.3")]
		starting.Go(func() error {
			return h.runAll(script("dovecot-"+series), script("dovecot"), script("postfix"), script("rspamd"), options.Configure, script("start"))
		})
	}
	return starting.Wait
}

// makeShared fills the shared folder. It is in memory, like all files that hosts change.
func (p *Platform) makeShared() {
	p.T.Helper()
	p.Shared = loopback.Dir(p.T)
	p.Must(syscall.Mount("none", p.Shared, "tmpfs", 0, "mode=755"))
	p.T.Cleanup(func() { p.Must(syscall.Unmount(p.Shared, syscall.MNT_DETACH)) })
	for name, text := range map[string]string{
		"accounts.sql": accounts.SQL(), "accounts.ldif": accounts.LDIF(), "accounts.txt": strings.Join(accounts.All(), "\n"),
	} {
		p.Must(os.WriteFile(filepath.Join(p.Shared, name), []byte(text), 0o644))
	}
	if out, err := exec.Command("env", "SHARED="+p.Shared, "bash", "-c", script("shared")).CombinedOutput(); err != nil {
		p.T.Fatalf("fill the shared folder: %v\n%s", err, out)
	}
	root, err := os.ReadFile(filepath.Join(p.Shared, "root.pem"))
	p.Must(err)
	p.roots = x509.NewCertPool()
	p.roots.AppendCertsFromPEM(root)
}

func script(name string) string {
	text, err := scripts.ReadFile("scripts/" + name + ".sh")
	if err != nil {
		panic(err)
	}
	return string(text)
}

// Must fails the test for an error.
func (p *Platform) Must(err error) {
	p.T.Helper()
	if err != nil {
		p.T.Fatal(err)
	}
}
