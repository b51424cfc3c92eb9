package senders

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"blitiri.com.ar/go/spf"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

const (
	bound = 2 * time.Minute
	// internet is the address of the nodes' router, the name server and the receiver.
	internet = "192.0.2.1"
	// messages is the number of messages in each step.
	messages = 5
)

// Knot has the root zone, and is a secondary of the cluster.
const knotConf = `server:
  rundir: DIR
  listen: [192.0.2.1@53, 127.0.0.1@53]
database:
  storage: DIR
remote:
  - id: member
    address: 127.0.0.1@5300
acl:
  - id: member
    address: 127.0.0.1
    action: notify
zone:
  - domain: .
    file: DIR/root.zone
  - domain: cluster.example.org
    storage: DIR
    master: member
    acl: member
`

type node struct {
	*cluster.Agent
	host    *netns.Host
	postfix *daemons.Instance
}

// fixture has four nodes that can send. front gives its mail to the first one that answers.
type fixture struct {
	*site.Site
	t               *testing.T
	nodes           map[int]node
	front, receiver *daemons.Instance
}

// newFixture returns nil in the test's own process, which runs the test again in its own network.
func newFixture(t *testing.T) *fixture {
	require.Daemons(t)
	require.NameServers(t)
	entered := site.Enter(t, site.OwnAuthority())
	if entered == nil {
		return nil
	}
	s := &fixture{Site: entered, t: t, nodes: map[int]node{}}
	site.Exec(s.t, "ip", "address", "add", internet+"/24", "dev", "hub")
	resolver := s.File("resolv.conf", "nameserver "+internet+"\n")
	s.must(os.Chmod(resolver, 0o644))
	site.Exec(s.t, "mount", "--bind", resolver, "/etc/resolv.conf") // the test has its own mounts
	s.start("knotd", "-c", s.File("knot.conf", strings.ReplaceAll(knotConf, "DIR", s.Dir)))
	s.publish(records)
	s.Members[0].Replace(cluster.Binary(t), "--dns-listen", "127.0.0.1:5300", "--dns-allow-transfer", "127.0.0.1", "--dns-notify", "127.0.0.1")
	s.Leader(bound)
	var relays []string
	for number := 1; number <= 4; number++ {
		s.add(number)
		relays = append(relays, "["+s.nodes[number].host.Address+"]:2525")
	}
	var err error
	s.front, err = daemons.Outbound(filepath.Join(s.Dir, "front"), "front", netns.Hub, 25, strings.Join(relays, ", "))
	s.must(err)
	s.receiver, err = daemons.Postfix(filepath.Join(s.Dir, "mx"), "mx", internet, 25)
	s.must(err)
	s.configure(s.receiver, "smtpd_peername_lookup=yes", "unknown_client_reject_code=550",
		"smtpd_recipient_restrictions=reject_unknown_client_hostname, check_policy_service inet:"+s.serveSPF())
	for _, i := range []*daemons.Instance{s.front, s.receiver} {
		site.Exec(s.t, "postfix", "-c", i.Dir, "check")
		s.start(i.Command.GetArgv()...)
	}
	return s
}

// add starts a node. Its agent must find the address from the route, and ignore /etc/hosts.
func (s *fixture) add(number int) {
	id, address := fmt.Sprint("mail-", number), fmt.Sprint("192.0.2.1", number)
	sender := s.AddHost(id)
	host := s.Hosts[id]
	host.Run("ip", "address", "add", address+"/24", "dev", "eth0")
	host.Run("ip", "route", "add", "default", "via", internet)
	postfix, err := daemons.Outbound(filepath.Join(s.Dir, id+"-out"), id, host.Address, 2525, "")
	s.must(err)
	s.configure(postfix, "inet_interfaces=all", "smtp_dns_support_level=enabled")
	site.Exec(s.t, "postfix", "-c", postfix.Dir, "check") // creates the queue
	config := postfix.Config()
	config.Preset = "postfix"
	hosts := s.File(id+".hosts", address+" "+id+".example.test\n")
	sender.Within = func(argv ...string) []string {
		return append(host.Argv("sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, hosts), argv...)
	}
	sender.Region, sender.Daemons = "a", []*filev1.DaemonConfig{config}
	s.Populate(sender)
	s.nodes[number] = node{s.Agents[id], host, postfix}
}

// serveSPF answers the policy requests of the receiver, and returns its address.
func (s *fixture) serveSPF() string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	s.t.Cleanup(func() { _ = listener.Close() })
	serve := func(conn net.Conn) {
		defer func() { _ = conn.Close() }()
		request := map[string]string{}
		for lines := bufio.NewScanner(conn); lines.Scan() && lines.Text() != ""; {
			key, value, _ := strings.Cut(lines.Text(), "=")
			request[key] = value
		}
		action := "DUNNO"
		if got, _ := spf.CheckHostWithSender(net.ParseIP(request["client_address"]), request["helo_name"], request["sender"]); got != spf.Pass {
			action = "550 SPF " + string(got)
		}
		_, _ = fmt.Fprintf(conn, "action=%s\n\n", action)
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
	return listener.Addr().String()
}

func (s *fixture) publish(records string) {
	s.File("root.zone", fmt.Sprintf("$TTL 1\n. SOA mx.example.test. ann.example.test. %d 9 9 999 1\n. NS mx.example.test.\n%s\n", len(records), records))
	cluster.Until(s.t, bound, "Knot loads the zone", func() error {
		return exec.Command("knotc", "-s", filepath.Join(s.Dir, "knot.sock"), "-b", "zone-reload", ".").Run()
	})
}

func (s *fixture) submit(subject string) {
	for range messages {
		cluster.Until(s.t, bound, "the front takes a message", func() error {
			return testmail.SendMail(netns.Hub+":25", "zoe@example.test", subject)
		})
	}
}

// arrives waits until the receiver has all messages of a step from one node. So none has bounced.
func (s *fixture) arrives(subject string, from int) {
	s.t.Helper()
	cluster.Until(s.t, bound, "the "+subject+" messages arrive", func() error {
		all, err := s.receiver.Delivered()
		got := slice.Filter(all, func(m string) bool {
			return strings.Contains(m, "Subject: "+subject) && strings.Contains(m, fmt.Sprintf("[192.0.2.1%d]", from))
		})
		if len(got) != messages {
			return fmt.Errorf("%d of %d are from mail-%d", len(got), len(all), from)
		}
		return err
	})
	s.awaitQueue(s.nodes[from].postfix, 0)
}

func (s *fixture) awaitQueue(i *daemons.Instance, want int) {
	s.t.Helper()
	cluster.Until(s.t, bound, fmt.Sprintf("%s has %d messages", i.Name, want), func() error {
		if list := site.Exec(s.t, "postqueue", "-c", i.Dir, "-j"); strings.Count(list, "queue_id") != want {
			return fmt.Errorf("its queue is %s", list)
		}
		return nil
	})
}

func (s *fixture) lose(number int) {
	s.nodes[number].Kill()
	s.nodes[number].host.Crash()
}

func (s *fixture) configure(i *daemons.Instance, settings ...string) {
	site.Exec(s.t, append([]string{"postconf", "-c", i.Dir}, settings...)...)
	s.must(os.Chtimes(filepath.Join(i.Dir, "main.cf"), time.Time{}, time.Now().Add(-time.Minute))) // Postfix waits for a new file
}

func (s *fixture) start(argv ...string) {
	log, err := os.CreateTemp(s.Dir, "output")
	s.must(err)
	cmd := exec.CommandContext(s.t.Context(), argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, time.Second
	s.must(cmd.Start())
	s.t.Cleanup(func() {
		_, _ = cmd.Wait(), log.Close()
		if text, _ := os.ReadFile(log.Name()); s.t.Failed() {
			s.t.Logf("%v: %s", argv, text[max(0, len(text)-2000):])
		}
	})
}

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
