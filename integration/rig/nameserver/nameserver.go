// Package nameserver puts name servers between a cluster and its clients: members are the hidden primary,
// the secondary runs a recipe of the manual, and Unbound is the clients' cache. It must run inside
// netns.Enter, so that no packet leaves the test.
package nameserver

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

// The zone, and the addresses of the secondary and Unbound.
const (
	Zone      = "cluster.example.org"
	Secondary = netns.Hub + ":53"
	Resolver  = "127.0.0.1:5353"
)

// Primary returns the DNS address of the member with this index.
func Primary(member int) string { return PrimaryHost(member) + ":5300" }

// PrimaryHost returns the IP address in Primary.
func PrimaryHost(member int) string { return fmt.Sprint("127.0.0.", 11+member) }

// Servers are the name servers of a test.
type Servers struct {
	t              *testing.T
	dir            string
	recipe, secret string
}

const unboundConf = `server:
  interface: 127.0.0.1@5353
  do-ip6: no
  username: ""
  chroot: ""
  directory: "%[1]s"
  pidfile: ""
  use-syslog: no
  module-config: "iterator"
  local-zone: "." refuse
  local-zone: "%[3]s." transparent
stub-zone:
  name: "%[3]s."
  stub-addr: %[2]s
remote-control:
  control-enable: no
`

// Start starts BIND and Unbound, and restarts the members with a DNS port.
func Start(t *testing.T, c *cluster.Cluster) *Servers {
	t.Helper()
	s := Prepare(t, BIND)
	for i, m := range c.Members {
		s.Open(m, i)
	}
	c.Leader(time.Minute)
	s.Serve([3]string{PrimaryHost(0), PrimaryHost(1), PrimaryHost(2)})
	return s
}

// Prepare makes the key of the zone for a recipe, and starts nothing.
func Prepare(t *testing.T, recipe string) *Servers {
	t.Helper()
	require.NameServers(t)
	key, err := exec.Command("tsig-keygen", "roster").Output()
	if err != nil {
		t.Fatal(err)
	}
	s := &Servers{t, loopback.Dir(t), recipe, strings.Split(string(key), `"`)[3]}
	s.file("roster.key", string(key))
	return s
}

// UseSecret replaces the secret of the key by one that the members have already. Call it before Serve.
func (s *Servers) UseSecret(secret string) { s.secret = secret }

// Open starts or restarts a member with the DNS address of this index.
func (s *Servers) Open(m *cluster.Member, index int) {
	s.t.Helper()
	m.Replace(cluster.Binary(s.t), s.Flags(Primary(index))...)
}

func (s *Servers) file(name, text string) string {
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return path
}

func (s *Servers) run(address, program string, arguments ...string) {
	s.t.Helper()
	log, err := os.Create(filepath.Join(s.dir, program+".log"))
	if err != nil {
		s.t.Fatal(err)
	}
	cmd := exec.Command(program, arguments...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // NSD forks
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		_ = log.Close()
		if text, _ := os.ReadFile(log.Name()); s.t.Failed() {
			s.t.Logf("%s: %s", program, text[max(0, len(text)-6000):])
		}
	})
	await.Within(s.t, time.Minute, 50*time.Millisecond, program+" answers", func() error {
		_, err := miekg.Exchange(new(miekg.Msg).SetQuestion("other.test.", miekg.TypeA), address)
		return err
	})
}

// Ask returns the records of an answer. An answer without records is an error.
func Ask(server, name string, kind uint16) ([]miekg.RR, error) {
	client := miekg.Client{Timeout: 30 * time.Second}
	reply, _, err := client.Exchange(new(miekg.Msg).SetQuestion(name, kind), server)
	if err != nil {
		return nil, fmt.Errorf("ask %s for %s: %w", server, name, err)
	}
	if len(reply.Answer) == 0 {
		return nil, fmt.Errorf("%s answers %s with %s and no record", server, name, miekg.RcodeToString[reply.Rcode])
	}
	return reply.Answer, nil
}

// Lookup returns the IPv4 addresses of a name below the zone, in the order of the answer.
func Lookup(server, name string) (addresses []string, _ error) {
	records, err := Ask(server, name+"."+Zone+".", miekg.TypeA)
	for _, r := range records {
		addresses = append(addresses, miekg.Field(r, 1))
	}
	return addresses, err
}

// Serial returns the serial of the zone on a server.
func Serial(server string) (uint32, error) {
	records, err := Ask(server, Zone+".", miekg.TypeSOA)
	if err != nil {
		return 0, err
	}
	return records[0].(*miekg.SOA).Serial, nil
}
