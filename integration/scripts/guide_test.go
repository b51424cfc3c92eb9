package scripts

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
)

const stepBound = 90 * time.Second

// No node may go down while its member is killed.
const unnamedTopology = `
pools: [{name: mailbox, services: [imap], all: true}]
policy: {drain_delay: 0s, down_after: 2m}
`

// fixture is a cluster with TLS, and one reader of the guide for each language.
type fixture struct {
	*site.Site
	t       *testing.T
	readers []*reader
	// imap has the addresses of mail-1, mail-2 and mail-3.
	imap []string
}

func TestTheScriptsOfTheGuideGoOnWhenMembersFail(t *testing.T) {
	require.Long(t)
	require.ScriptTools(t)
	s := newFixture(t)

	s.Members[0].Kill()
	s.Leader(stepBound)
	for i, r := range s.readers {
		s.followGuide(r, i+2)
	}
	run(t, adminOf(s.Cluster), "examples/python.py", "mail-1").ok(t)
	followers := s.startAll("Follow endpoints")
	s.awaitAddresses(followers, s.imap)
	s.restart(s.Members[0])

	s.applyWhileTheLeaderIsKilled()
	s.cancelDrain()
	s.killMembersDuringDrain(followers)

	// A member that hangs keeps its connections open.
	s.Members[0].Signal(syscall.SIGSTOP)
	defer s.Members[0].Kill()
	s.Leader(stepBound)
	s.undrain()
	s.awaitAddresses(followers, s.imap)
}

func newFixture(t *testing.T) *fixture {
	s := &fixture{t: t, Site: site.New(t, cluster.Options{Validity: 90 * 24 * time.Hour})}
	var nodes []cluster.Node
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		n := cluster.Builtin(t, id, "a", "a1", "imap")
		nodes = append(nodes, n)
		s.imap = append(s.imap, net.JoinHostPort(loopback.Host, fmt.Sprint(n.Services[0].Port)))
	}
	s.Populate(nodes...)
	s.CLI("topology", "apply", "--yes", "--wait", "-f", s.File("first.yaml", "name: first"+unnamedTopology)).OK(t)
	for _, language := range []string{"Shell", "Python", "Go"} {
		s.readers = append(s.readers, newReader(t, adminOf(s.Cluster), language))
	}
	return s
}

// followGuide types the steps that end by themselves. Its topology must get the given revision.
func (s *fixture) followGuide(r *reader, revision int) {
	t := s.t
	cluster.Until(t, stepBound, "the status is that of the guide", func() error {
		return r.start("Read the status").prints(r.block("Read the status", "text"))
	})

	file := filepath.Join(r.dir, "mail.yaml")
	must(t, os.WriteFile(file, []byte("no_such_key: wrong"+unnamedTopology), 0o600))
	if got := r.start("Apply a topology").wait(); got.code != 1 || !strings.Contains(got.stderr, "no_such_key") || got.stdout != "" {
		t.Errorf("%s applies a wrong file: %+v", r.language, got)
	}
	must(t, os.WriteFile(file, []byte("name: "+r.language+unnamedTopology), 0o600))
	for range 2 {
		must(t, r.start("Apply a topology").prints(fmt.Sprintln("revision", revision)))
	}

	must(t, r.start("Drain a node and wait").prints(r.block("Drain a node and wait", "text")))
	if conn, err := net.Dial("tcp", s.imap[2]); err == nil {
		conn.Close()
		t.Errorf("%s: mail-3 still accepts clients after the drain", r.language)
	}
	s.undrain()
}

// applyWhileTheLeaderIsKilled starts each script before the election. All apply the same new file.
func (s *fixture) applyWhileTheLeaderIsKilled() {
	for _, r := range s.readers {
		must(s.t, os.WriteFile(filepath.Join(r.dir, "mail.yaml"), []byte("name: last"+unnamedTopology), 0o600))
	}
	leader := s.Leader(stepBound)
	leader.Kill()
	for _, j := range s.startAll("Apply a topology") {
		must(s.t, j.prints(fmt.Sprintln("revision", len(s.readers)+2)))
	}
	s.restart(leader)
}

func (s *fixture) cancelDrain() {
	session, drains := s.startHeldDrains()
	defer session.Close()
	s.undrain()
	for _, j := range drains {
		if got := j.wait(); got.code <= 0 || got.stdout != "" {
			s.t.Errorf("%s after a cancelled drain: %+v", j.language, got)
		}
	}
}

// killMembersDuringDrain kills each member in turn, since a script may use any of them.
func (s *fixture) killMembersDuringDrain(followers []*job) {
	session, drains := s.startHeldDrains()
	defer session.Close()
	s.awaitAddresses(followers, s.imap[:2])
	for _, m := range s.Members {
		m.Kill()
		s.Leader(stepBound)
		cluster.HoldsFor(s.t, 2*time.Second, "the scripts wait", func() error { // they ask every second
			for _, j := range slices.Concat(drains, followers) {
				j.mustRun()
			}
			return nil
		})
		s.restart(m)
	}
	session.Close()
	for _, j := range drains {
		must(s.t, j.prints(j.block("Drain a node and wait", "text")))
	}
}

// startHeldDrains returns when all scripts wait for mail-3. Its drain lasts as long as the session.
func (s *fixture) startHeldDrains() (session *testmail.IMAP, drains []*job) {
	cluster.Until(s.t, stepBound, "mail-3 accepts a client", func() (err error) {
		session, err = testmail.Dialer{}.IMAP(s.imap[2])
		return err
	})
	drains = s.startAll("Drain a node and wait")
	s.awaitAll(drains, "the scripts wait", func(r result) bool { return strings.Contains(r.stderr, "mail-3") })
	return session, drains
}

func (s *fixture) undrain() {
	s.readers[0].start("Give the node back").wait().ok(s.t)
	s.Until(stepBound, "all nodes serve", func(status *cluster.Status) error {
		if ready := status.Ready()["imap"]; ready != len(s.imap) {
			return fmt.Errorf("%d are ready", ready)
		}
		return nil
	})
}

// restart returns when the member answers a read that needs the leader.
func (s *fixture) restart(m *cluster.Member) {
	m.Start()
	cluster.Until(s.t, stepBound, m.Name+" is back", func() error {
		if r := s.CLI("node", "list", "--member", m.Address); r.Code != 0 {
			return fmt.Errorf("%s", r)
		}
		return nil
	})
}

func (s *fixture) startAll(heading string) (jobs []*job) {
	for _, r := range s.readers {
		jobs = append(jobs, r.start(heading))
	}
	return jobs
}

func (s *fixture) awaitAddresses(followers []*job, addresses []string) {
	s.t.Helper()
	line := "imap: " + strings.Join(slices.Sorted(slices.Values(addresses)), " ")
	s.awaitAll(followers, "the last line is "+line, func(r result) bool { return strings.HasSuffix(r.stdout, line+"\n") })
}

func (s *fixture) awaitAll(jobs []*job, what string, holds func(result) bool) {
	s.t.Helper()
	cluster.Until(s.t, stepBound, what, func() error {
		for _, j := range jobs {
			j.mustRun()
			if got := j.output(); !holds(got) {
				return fmt.Errorf("%s: %+v", j.language, got)
			}
		}
		return nil
	})
}
