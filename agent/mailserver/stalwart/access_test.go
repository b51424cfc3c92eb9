package stalwart_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"testing"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart/control"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func TestAnAdoptedProcessGetsItsPathBackAndKeepsItsEnvironment(t *testing.T) {
	require.Real(t)
	t.Parallel()
	port := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("jmap", port), claim("webdav", port)), func(s settings) {
		s.users("boss")
		s.listener("http", port)
		s.update("x:SystemSettings", program.Object{"proxyTrustedNetworks": program.Object{"127.0.0.1": true}})
	})
	n.config.Admin = "boss@example.test"
	pid := n.byHand("STALWART_PUBLIC_URL=https://mail.example.test", "DB_SECRET=a b", "LD_BIND_NOW=1")
	d, both := n.driver(), daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
	n.works(d)
	for _, want := range []daemon.Set{both, {"jmap": daemon.Absent, "webdav": daemon.Open}, both} {
		n.set(d, want)
		if o := n.modes(d, want); int(o.PID) != pid {
			t.Fatalf("process %d was replaced by %d", pid, o.PID)
		}
	}
	n.set(d, daemon.Set{})
	n.set(d, both)
	n.works(d)
	if !warns(n.observe(d), control.WarnProxyHeader) {
		t.Error("Stalwart trusts a proxy, no endpoint says so, and nothing warns")
	}
	if _, err := (program.Settings{Base: n.manage().Base, Password: "wrong"}).List("x:Domain"); err == nil || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the port for management wants a PROXY header: %v", err)
	}
	for name, want := range map[string]string{"STALWART_PUBLIC_URL": "https://mail.example.test", "DB_SECRET": "a b", "LD_BIND_NOW": "", "STALWART_RECOVERY_ADMIN": ""} {
		if got := n.variable(d, name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestRostersLoginWorksFromTheHostAlone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, web := imapNode(t, func(s settings) { s.users("ann") })
	n.config.AllowRecoveryAdmin = false
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	if status(web, "ann@example.test") != http.StatusOK || status(web, "admin") == http.StatusOK || status(web, "ann@example.test%admin") == http.StatusOK {
		t.Error("want a login from the network for ann alone")
	}
	for _, next := range []string{"$a new one", "{another}"} {
		n.set(d, daemon.Set{})
		write(t, n.config.PasswordFile, next)
		n.set(d, imapOpen)
		n.works(d)
	}
}

func TestAnAllowedRecoveryAdministratorStaysUntilThereIsAnother(t *testing.T) {
	require.Real(t)
	t.Parallel()
	var domain string
	n, web := imapNode(t, func(s settings) { domain = s.users("ann") })
	id, _ := procfs.Find(n.byHand("STALWART_HOSTNAME=" + n.config.Hostname)) // the cluster exists already
	n.eventually("it serves", func() error {
		return map[bool]error{false: os.ErrNotExist}[status(web, "ann@example.test") == http.StatusOK]
	})
	if err := errors.Join(id.Signal(syscall.SIGKILL), id.Wait(t.Context())); err != nil {
		t.Fatal(err)
	}
	d := n.driver()
	for _, secret := range []string{"$6 looks like a hash", "_so does this", "{and this}", password} {
		n.set(d, daemon.Set{})
		write(t, n.config.PasswordFile, secret)
		n.set(d, imapOpen)
		n.works(d)
	}
	if status(web, "admin") != http.StatusOK || warns(n.observe(d), control.WarnRecoveryAdmin) {
		t.Fatalf("the operator is locked out, or warned of their own choice: %+v", n.observe(d))
	}
	n.manage().account(domain, "admin", "Admin", "the operator's own 7 words")
	if err := d.Replace(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.works(d)
	if n.variable(d, "STALWART_RECOVERY_ADMIN") != "" || status(web, "admin") == http.StatusOK || warns(n.observe(d), control.WarnRecoveryAdmin) {
		t.Fatalf("the recovery administrator is still there: %+v", n.observe(d))
	}
}

func TestABanAfterTheFirst500IsFound(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // there, the host has an address beside loopback
		return
	}
	n, _ := imapNode(t, func(settings) {})
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	before, err := d.Bans(t.Context())
	if err != nil || len(before.Exposed) == 0 {
		t.Fatalf("%+v, %v", before, err)
	}
	for i := range 520 {
		n.manage().create("x:BlockedIp", program.Object{"address": fmt.Sprintf("198.18.%d.%d", i/256, i%256)})
	}
	n.manage().create("x:BlockedIp", program.Object{"address": before.Exposed[0].String()})
	if after, err := d.Bans(t.Context()); err != nil || len(after.Banned) != 1 {
		t.Fatalf("%+v, %v", after, err)
	}
}

// Stalwart applies its rules for paths to requests from the node's own address too.
func TestARuleForJMAPDoesNotLockTheAgentOut(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside {
		return
	}
	address := net.JoinHostPort(netns.Hub, "8443")
	spec := specOf(t, claim("jmap", 8443), claim("webdav", 8443))
	for _, e := range spec.Endpoints(nil) {
		e.Host = netns.Hub
	}
	n := newNode(t, spec, func(s settings) {
		s.users("boss")
		s.create("x:NetworkListener", program.Object{"name": "web", "protocol": "http", "bind": program.Object{address: true}})
	})
	n.config.Admin = "boss@example.test"
	n.byHand()
	d, both := n.driver(), daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
	n.works(d)
	for _, want := range []daemon.Set{both, {"webdav": daemon.Open}, both, {"webdav": daemon.Open}} {
		n.set(d, want)
		got, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + address + "/jmap/session")
		if err != nil || (got.StatusCode == http.StatusOK) != (want["jmap"] == daemon.Open) {
			t.Fatalf("with %v, a client gets %v, %v", want, got, err)
		}
		_ = got.Body.Close()
		n.works(d)
	}
	if err := d.Replace(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.modes(d, daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Open})
}
