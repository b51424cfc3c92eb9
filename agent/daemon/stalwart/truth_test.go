package stalwart_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
	"roster/agent/daemon/stalwart"
	"roster/integration/fakestalwart"
	"roster/integration/loopback"
	"roster/integration/netns"
	"roster/integration/require"
	"roster/integration/stalwart/program"
)

var imapOpen = daemon.Set{"imap": daemon.Open}

// imapNode returns a host of 0.16 with IMAP, and with HTTP at the returned port.
func imapNode(t *testing.T, operator func(settings)) (n *node, web int) {
	ports := loopback.Ports(t, 2)
	return newNode16(t, specOf(t, claim("imap", ports[0])), func(s settings) { s.listener("http", ports[1]); operator(s) }), ports[1]
}

func (s settings) update(kind string, changes program.Object) {
	s.t.Helper()
	if err := s.Update(kind, "singleton", changes); err != nil {
		s.t.Fatal(err)
	}
}

// users creates the default domain and accounts. The account boss is an administrator.
func (s settings) users(names ...string) (domain string) {
	domain = s.create("x:Domain", program.Object{"name": "example.test"})
	s.update("x:SystemSettings", program.Object{"defaultHostname": "mail.example.test", "defaultDomainId": domain})
	for _, name := range names {
		s.account(domain, name, map[bool]string{true: "Admin", false: "User"}[name == "boss"], password)
	}
	return domain
}

func (s settings) account(domain, name, role, secret string) {
	s.create("x:Account", program.Object{"@type": "User", "name": name, "domainId": domain, "roles": program.Object{"@type": role},
		"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": secret}}})
}

func (n *node) works(d interface{ Check(context.Context) error }) {
	n.Helper()
	n.eventually("the check passes", func() error { return d.Check(n.Context()) })
}

func (n *node) manage() settings {
	return settings{program.Settings{Base: fmt.Sprint("http://127.0.0.1:", n.config.GetManagementPort()), Password: password}, n.T, ""}
}

func (n *node) variable(d *stalwart.Driver, name string) string {
	id, _ := procfs.Find(int(n.observe(d).PID))
	return id.Environment(name)
}

// status returns the answer to a login from 127.0.0.2, which Stalwart does not take for this host.
func status(port int, user string) int {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	r, _ := http.NewRequest(http.MethodGet, "http://"+loopback.Address(port)+"/jmap/session", nil)
	r.SetBasicAuth(user, password)
	got, err := client.Do(r)
	if err != nil {
		return 0
	}
	_ = got.Body.Close()
	return got.StatusCode
}

func TestTheCheckSeesEachLostStore(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"0.15", "0.16"} {
		t.Run(version, func(t *testing.T) {
			var n *node
			if version == "0.15" {
				n = newNode(t, specOf(t, claim("imap", loopback.Ports(t, 1)[0])), "")
			} else {
				n, _ = imapNode(t, func(s settings) {
					s.users("boss")
					s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
				})
			}
			d := n.driver()
			n.set(d, imapOpen)
			for _, fault := range []fakestalwart.Fault{fakestalwart.DatabaseRefuses, fakestalwart.RedisLost, fakestalwart.DatabaseSilent} {
				n.works(d)
				end, began := n.lose(fault), time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				if err := d.Check(ctx); !errors.Is(err, stalwart.ErrStore) {
					t.Errorf("%s: %v", fault, err)
				}
				cancel()
				t.Logf("%s: seen after %s", fault, time.Since(began))
				end()
			}
			n.works(d)
		})
	}
}

func TestNodesThatStartTogetherServeEveryUser(t *testing.T) {
	t.Parallel()
	freshCluster(t)
}

func TestTenFreshClustersServeEveryUser(t *testing.T) {
	require.Slow(t)
	for i := range 10 {
		t.Run(fmt.Sprint(i), freshCluster)
	}
}

// freshCluster starts five nodes at once in a new database. They share this host's ports.
func freshCluster(t *testing.T) {
	first, web := imapNode(t, func(s settings) { s.users("ann", "ben") })
	first.config.Env["FAKE_ROLES_PAUSE"] = "300ms"
	first.spec.Services = append(first.spec.Services[:0], claim("smtp-outbound"))
	var drivers []*stalwart.Driver
	var started sync.WaitGroup
	for i := range 5 {
		n := *first
		n.spec, n.config = specOf(t, first.spec.Services...), proto.CloneOf(first.config)
		n.spec.Node, n.config.Hostname = fmt.Sprint("mail-", i), fmt.Sprintf("mail-%d.example.test", i)
		d := n.driver()
		drivers = append(drivers, d)
		started.Go(func() {
			// Set would refuse the port for management that another node has opened.
			if err := stalwart.Prepare(t.Context(), d, func(env []string) { n.byHand(env...) }); err != nil {
				t.Error(err)
			}
		})
	}
	started.Wait()
	if t.Failed() {
		return
	}
	first.eventually("all nodes listen", func() error {
		if n := listenersAt(web); n != len(drivers) {
			return fmt.Errorf("%d listen", n)
		}
		return nil
	})
	for i := range 60 { // the kernel spreads the connections over the processes
		if user := []string{"ann", "ben"}[i%2] + "@example.test"; status(web, user) != http.StatusOK {
			t.Fatalf("a node refuses %s", user)
		}
	}
	if roles, err := first.manage().List("x:Role"); err != nil || len(roles) != 4 {
		t.Errorf("the default roles are %v, %v", roles, err)
	}
}

func TestAProcessOfTheLastReleaseReadsTheRolesAgain(t *testing.T) {
	t.Parallel()
	n, web := imapNode(t, func(s settings) {
		s.users("ann")
		// With these, Stalwart writes no defaults, and starts as if another process were writing them.
		s.create("x:Role", program.Object{"description": "User", "enabledPermissions": program.Object{"authenticate": true}})
	})
	n.spec.Services[0] = claim("jmap", web)
	n.config.ManagementPort = uint32(web) //nolint:gosec // a port
	pid := n.byHand("STALWART_HOSTNAME="+n.config.Hostname, "STALWART_RECOVERY_ADMIN=admin:"+password, fmt.Sprint("ROSTER_MANAGEMENT_PORT=", web))
	d := n.driver()
	n.works(d)
	roles, _ := n.manage().List("x:Role")
	n.manage().update("x:Authentication", program.Object{"defaultUserRoleIds": program.Object{roles[0]: true}})
	if got := status(web, "ann@example.test"); got != http.StatusForbidden {
		t.Fatalf("before the repair, ann gets %d", got)
	}
	n.set(d, daemon.Set{"jmap": daemon.Open})
	if got, o := status(web, "ann@example.test"), n.observe(d); got != http.StatusOK || int(o.PID) != pid || o.Unfinished {
		t.Fatalf("ann gets %d, and process %d is now %+v", got, pid, o)
	}
}

func TestAPasswordOnTheMetricsStopsNothing(t *testing.T) {
	t.Parallel()
	n, _ := imapNode(t, func(s settings) {
		s.update("x:Metrics", program.Object{"prometheus": program.Object{"@type": "Enabled", "authUsername": "prom",
			"authSecret": program.Object{"@type": "Value", "secret": "scrape-secret-1"}}})
	})
	d := n.driver()
	for range 2 {
		n.set(d, imapOpen)
		pid := int(n.modes(d, imapOpen).PID)
		n.works(d)
		ended := d.Ended()
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		<-ended
	}
}

// slowRelay accepts one message, and confirms it when confirm is closed.
func slowRelay(t *testing.T, confirm <-chan struct{}) (port int, received <-chan struct{}) {
	l, err := net.Listen("tcp", netns.Hub+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan struct{})
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		c := textproto.NewConn(conn)
		defer c.Close()
		for answer := "220 relay.example.net"; c.PrintfLine("%s", answer) == nil; {
			line, err := c.ReadLine()
			if answer = "250 ok"; err != nil || line == "QUIT" {
				return
			}
			if line == "DATA" {
				_ = c.PrintfLine("354 go on")
				_, _ = c.ReadDotBytes()
				close(got)
				<-confirm
			}
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, got
}

func TestDeliveriesAreCountedWithoutMetricsAndDelayAStop(t *testing.T) {
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // Stalwart sends no mail to loopback
		return
	}
	for _, owner := range []string{"driver", "foreign"} {
		t.Run(owner, func(t *testing.T) {
			t.Parallel()
			confirm := make(chan struct{})
			release := sync.OnceFunc(func() { close(confirm) })
			defer release()
			relay, received := slowRelay(t, confirm)
			ports := loopback.Ports(t, 2)
			n := newNode16(t, specOf(t, claim("submission", ports[0]), claim("jmap", ports[1]), claim("smtp-outbound")), func(s settings) {
				s.users("ann", "boss")
				s.listener("smtp", ports[0])
				s.listener("http", ports[1])
				s.create("x:MtaRoute", program.Object{"@type": "Local", "name": "local"})
				s.create("x:MtaRoute", program.Object{"@type": "Relay", "name": "mx", "address": netns.Hub, "port": relay, "protocol": "smtp"})
			})
			d := n.driverOf(owner)
			all := daemon.Set{"submission": daemon.Open, "jmap": daemon.Open, "smtp-outbound": daemon.Open}
			n.eventually("it starts", func() error { return d.Set(t.Context(), all) })
			deliveries := func(want uint32) {
				n.eventually(fmt.Sprint(want, " deliveries"), func() error {
					o, err := d.Observe(t.Context())
					if got := o.Services["smtp-outbound"].Sessions; got == nil || *got != want {
						return fmt.Errorf("observed %+v: %w", o, err)
					}
					return nil
				})
			}
			deliveries(0)
			n.submitTo(ports[0], 1, "zoe@example.net")
			select {
			case <-received:
			case <-time.After(patience):
				t.Fatal("the relay got no message")
			}
			deliveries(1)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			if err := d.Set(ctx, daemon.Set{}); err == nil || !accepts(ports[0]) {
				t.Fatalf("the stop did not wait for the delivery: %v", err)
			}
			release()
			deliveries(0)

			write(t, n.config.PasswordFile, "a wrong one")
			if owner == "driver" { // a new driver does not know the relay's port yet
				if o := n.observe(n.open()); o.Services["smtp-outbound"].Sessions != nil {
					t.Errorf("an unknown count is %d", *o.Services["smtp-outbound"].Sessions)
				}
			}
			write(t, n.config.PasswordFile, password)
		})
	}
}

func TestAnAdoptedProcessGetsItsPathBackAndKeepsItsEnvironment(t *testing.T) {
	t.Parallel()
	port := loopback.Ports(t, 1)[0]
	n := newNode16(t, specOf(t, claim("jmap", port), claim("webdav", port)), func(s settings) {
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
	t.Parallel()
	n, web := imapNode(t, func(s settings) { s.users("ann") })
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

func TestTheRecoveryAdministratorStaysUntilThereIsAnother(t *testing.T) {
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
	if status(web, "admin") != http.StatusOK || !warns(n.observe(d), stalwart.WarnRecoveryAdmin) {
		t.Fatalf("the operator is locked out, or not warned: %+v", n.observe(d))
	}
	n.manage().account(domain, "admin", "Admin", "the operator's own 7 words")
	if err := d.Replace(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.works(d)
	if n.variable(d, "STALWART_RECOVERY_ADMIN") != "" || status(web, "admin") == http.StatusOK || warns(n.observe(d), stalwart.WarnRecoveryAdmin) {
		t.Fatalf("the recovery administrator is still there: %+v", n.observe(d))
	}
}

func TestAStartTakesNoLeaseOfAnotherHost(t *testing.T) {
	t.Parallel()
	n, web := imapNode(t, func(s settings) { s.users("boss") })
	for _, other := range []string{"mail-2.example.test", "b.mail-2.example.test"} {
		if err := server.Prepare(n.config.Config, password, []string{"FAKE_STORE=" + n.store, "STALWART_HOSTNAME=" + other}, func(program.Settings) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	d := n.driver()
	for range 2 {
		n.ageLeases()
		n.set(d, imapOpen)
		n.works(d)
		if o := n.observe(d); warns(o, stalwart.WarnNodeID) {
			t.Fatalf("observed %+v", o)
		}
		n.set(d, daemon.Set{})
	}
	n.ageLeases()
	n.config.Admin = "boss"
	n.byHand("STALWART_HOSTNAME=" + n.config.Hostname)
	n.spec = specOf(t, claim("jmap", web))
	d = n.open()
	n.works(d)
	if o := n.observe(d); !warns(o, stalwart.WarnNodeID) {
		t.Fatalf("a process with the id of another name: %+v", o)
	}
}

func TestABanAfterTheFirst500IsFound(t *testing.T) {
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
	t.Parallel()
	if _, inside := netns.Enter(t); !inside {
		return
	}
	address := net.JoinHostPort(netns.Hub, "8443")
	spec := specOf(t, claim("jmap", 8443), claim("webdav", 8443))
	for _, e := range spec.Endpoints(nil) {
		e.Host = netns.Hub
	}
	n := newNode16(t, spec, func(s settings) {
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

func TestChecksWriteNothingIntoStalwartsLog(t *testing.T) {
	t.Parallel()
	n, _ := imapNode(t, func(s settings) { s.users("boss") })
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	const rounds = 100
	read := func() []byte {
		text, _ := os.ReadFile(filepath.Join(n.spec.Dir, "output.log"))
		return text
	}
	before := len(read())
	for range rounds {
		n.works(d)
		n.observe(d)
	}
	n.set(d, daemon.Set{}) // Stalwart writes its buffer when it ends
	added := read()[before:]
	lines := bytes.Count(added, []byte("\n"))
	t.Logf("%d checks and observations: %d lines, %d bytes", rounds, lines, len(added))
	if lines >= rounds/2 { // the start and the stop write some
		t.Errorf("the log begins with:\n%.2000s", added)
	}
}
