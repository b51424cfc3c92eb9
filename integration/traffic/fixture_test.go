package traffic

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

const (
	// bound is the longest time to wait for anything, even on a busy machine.
	bound = 2 * time.Minute
	// checkEvery is the interval of Dovecot's login check.
	checkEvery = 5 * time.Second
	imapFront  = netns.Hub + ":143"
	// plainToNodes is a flag for the renderer, since the web servers of these nodes have no TLS.
	plainToNodes = "--allow-plain-passwords"
)

// fixture is a cluster whose nodes are added one by one. Its balancer is at netns.Hub.
type fixture struct {
	*site.Site
	t     *testing.T
	nodes []*node
}

type node struct {
	*cluster.Agent
	host          *netns.Host
	dovecot, smtp *daemons.Instance
}

// newFixture returns nil in the test's own process, which runs the test again in its own network.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	require.Daemons(t)
	s := site.Enter(t, site.OwnAuthority())
	if s == nil {
		return nil
	}
	return &fixture{Site: s, t: t}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const apacheConfig = `
ServerRoot DIR
ServerName dav.example.test
PidFile DIR/pid
ErrorLog /dev/stderr
DefaultRuntimeDir DIR
Listen 8081
LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule dav_module /usr/lib/apache2/modules/mod_dav.so
LoadModule dav_fs_module /usr/lib/apache2/modules/mod_dav_fs.so
StartServers 1
User nobody
Group nogroup
DocumentRoot DIR
DavLockDB DIR/lock
<Directory DIR/dav>
  Dav On
</Directory>
`

// add starts a node with Dovecot, Postfix, Apache for WebDAV, and the built-in JMAP server.
// Dovecot has no gate. The functions change the configs of Dovecot and Postfix.
func (s *fixture) add(region string, changes ...func(imap, smtp *filev1.DaemonConfig)) *node {
	t := s.t
	t.Helper()
	id := fmt.Sprintf("mail-%d", len(s.nodes)+1)
	config := s.AddHost(id)
	n := &node{host: s.Hosts[id]}
	var err error
	n.dovecot, err = daemons.Dovecot(filepath.Join(s.Dir, id+"-imap"), id+"-imap", n.host.Address, 143)
	must(t, err)
	n.smtp, err = daemons.Postfix(filepath.Join(s.Dir, id+"-mx"), id+"-mx", n.host.Address, 25)
	must(t, err)
	imap := n.dovecot.Config()
	imap.Storage = "nfs"
	imap.Check = &filev1.CheckConfig{User: "check", PasswordFile: s.File("password", daemons.Password), Interval: durationpb.New(checkEvery)}
	must(t, os.Chmod(imap.GetCheck().GetPasswordFile(), 0o600))
	dir := filepath.Join(s.Dir, id+"-dav")
	must(t, os.MkdirAll(filepath.Join(dir, "dav"), 0o755))
	apache := &filev1.DaemonConfig{
		Name: "apache", Driver: "process", Storage: "nfs",
		Process:  &filev1.ProcessConfig{Argv: []string{"apache2", "-D", "FOREGROUND", "-f", s.File(id+"-apache.conf", strings.ReplaceAll(apacheConfig, "DIR", dir))}},
		Services: []*filev1.ServiceConfig{{Name: "webdav", Endpoints: []*filev1.EndpointConfig{{Host: n.host.Address, Port: 8081, Path: "/dav/"}}}},
	}
	smtp := n.smtp.Config()
	for _, change := range changes {
		change(imap, smtp)
	}
	config.Region = region
	config.Balancer = &filev1.BalancerConfig{Listen: n.host.Address + ":7410", Allow: []string{netns.Hub + "/24"}}
	config.Services = []cluster.Service{{Name: "jmap", Port: 8080, Path: "/jmap"}}
	config.Daemons = []*filev1.DaemonConfig{imap, smtp, apache}
	s.Populate(config)
	n.Agent = s.Agents[id]
	s.nodes = append(s.nodes, n)
	return n
}

// apply applies a topology with these pools, and waits until it has settled.
func (s *fixture) apply(name, pools string) *cluster.Status {
	s.t.Helper()
	file := s.File(name+".yaml", "name: "+name+"\npolicy: {drain_delay: 2s, max_moving: 100%}\npools: ["+pools+"]\n")
	s.ApplyAccepting(file).OK(s.t)
	return s.Settled(bound, name)
}

// loseStore makes the mailboxes unreadable for a node's Dovecot. Logins still pass.
func (n *node) loseStore(t *testing.T) (fix func()) {
	t.Helper()
	mail := filepath.Join(n.dovecot.Dir, "mail")
	must(t, os.Chmod(mail, 0))
	return func() { must(t, os.Chmod(mail, 0o700)) }
}

func useIMAP(context.Context) error { return testmail.Visit(imapFront, "ann") }

// operations repeats an operation, and records when those that failed began.
type operations struct {
	mu     sync.Mutex
	done   int
	failed []time.Time
	last   error
}

// repeat begins an operation this often, until the test ends. It has at most four at once.
func repeat(t *testing.T, every time.Duration, do func(context.Context) error) *operations {
	o, ticker := &operations{}, time.NewTicker(every)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for range 4 {
		running.Go(func() {
			for t.Context().Err() == nil {
				began := <-ticker.C
				err := do(t.Context())
				o.mu.Lock()
				if o.done++; err != nil {
					o.failed, o.last = append(o.failed, began), err
				}
				o.mu.Unlock()
			}
		})
	}
	return o
}

// take waits for this many further operations. It returns the failures since the last call.
func (o *operations) take(t *testing.T, more int) (failed []time.Time, last error) {
	t.Helper()
	o.mu.Lock()
	want := o.done + more
	o.mu.Unlock()
	cluster.Until(t, bound, "further operations end", func() error {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.done < want {
			return fmt.Errorf("%d of %d", o.done, want)
		}
		failed, last, o.failed, o.last = o.failed, o.last, nil, nil
		return nil
	})
	return failed, last
}

// none fails the test if an operation has failed since the last call, or if one of the next does.
func (o *operations) none(t *testing.T, when string) {
	t.Helper()
	if failed, last := o.take(t, 20); len(failed) > 0 {
		t.Errorf("%s: %d operations failed, the last with: %v", when, len(failed), last)
	}
}

// logIn returns an IMAP session that may last for bound.
func logIn(t *testing.T, address string) *testmail.IMAP {
	t.Helper()
	session, err := testmail.Dialer{Limit: bound}.Login(address, "ben", daemons.Password)
	must(t, err)
	t.Cleanup(func() { _ = session.Close() })
	return session
}
