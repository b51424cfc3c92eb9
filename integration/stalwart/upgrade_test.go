package stalwart

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	"roster/internal/release"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// thisBuild is set while the cluster runs another program. It renders HAProxy's file then.
var thisBuild string

// useRelease makes members and agents run a release. Its process must run no other test.
func useRelease(t *testing.T, version string) {
	released, _ := cluster.Release(t, "../..", version)
	installed := filepath.Join(t.TempDir(), "roster")
	if err := os.Symlink(released, installed); err != nil {
		t.Fatal(err)
	}
	thisBuild = cluster.Binary(t)
	t.Setenv("ROSTER_BINARY", installed)
}

// install installs this build over the release, and restarts the members and then the agents.
func (s *mailSite) install() {
	installed := cluster.Binary(s.t)
	if err := errors.Join(os.Symlink(thisBuild, installed+".new"), os.Rename(installed+".new", installed)); err != nil {
		s.t.Fatal(err)
	}
	for _, m := range s.Members {
		m.Replace(installed)
		s.Leader(bound)
	}
	for _, n := range s.like {
		a := s.Agents[n.GetId()]
		a.Stop()
		a.Start()
		s.AwaitAgents(bound, a)
	}
}

// upgrade is like install. Status must stay OK.
func (s *mailSite) upgrade() {
	stop := s.staysOK(whileRestarting...)
	defer stop()
	s.install()
	s.Until(bound, "all new agents have connected", func(now *cluster.Status) error {
		if now.State != "ok" || now.Sentences.Include(reasons.AgentVersions) {
			return fmt.Errorf("it is %s: %v", now.State, now.Sentences)
		}
		return nil
	})
}

// whileRestarting are the causes that any restart of a member or an agent gives for a moment.
var whileRestarting = []string{reasons.NodeSuspect, reasons.MemberSilent, reasons.MembersSilent, reasons.MemberBehind, reasons.NoLeader}

// staysOK fails the test if a status before stop is not OK, unless only some causes explain that.
func (s *mailSite) staysOK(except ...string) (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		states := map[string]int{}
		for pause.For(ctx, 200*time.Millisecond) {
			status, err := s.findings()
			states[status.State]++
			faults := slice.Filter(status.Findings, func(f finding) bool { return len(f.Effects) > 0 })
			others := slice.Filter(faults, func(f finding) bool { return !slices.Contains(except, f.Cause.Code) })
			explained := len(faults) > 0 && len(others) == 0
			if status.State != "ok" && !explained {
				s.t.Errorf("status is %+v, %v", status, err)
			}
		}
		s.t.Logf("the states were %v", states)
	})
	stop = func() { cancel(); running.Wait() }
	s.t.Cleanup(stop)
	return stop
}

// addReader creates the administrator, and a login that may not write what the checks write.
func addReader(now program.Settings) error {
	domain, err := addAdmin(now)
	denied := program.Object{
		"sysMemoryLookupKeyValueCreate": true, "sysMemoryLookupKeyValueUpdate": true, "sysAccountCreate": true, "sysAccountUpdate": true,
	}
	_, err2 := now.Create("x:Account", program.Object{"@type": "User", "name": "reader", "domainId": domain,
		"roles": program.Object{"@type": "Admin"}, "permissions": program.Object{"@type": "Merge", "disabledPermissions": denied},
		"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
	return errors.Join(err, err2)
}

// The login of one node may not write what the checks write. ROSTER_CALM says for how much longer status is watched.
func TestAClusterOfTheLastReleaseStaysOKThroughAnUpgrade(t *testing.T) {
	require.Long(t)
	const onlyReads = "node-4"
	s, _ := scenario{
		nodes: 4, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: program.PinnedBy050, release: release.Newest().Version, users: users(4), noRetries: true,
		drivers: []string{"stalwart", "stalwart", "exec", "external"}, settings: addReader,
		node: func(n *cluster.Node) {
			if n.ID == onlyReads {
				n.Daemons[0].Stalwart.Admin = "reader@host.test"
			}
		},
	}.start(t)
	if s == nil {
		return
	}
	processes := s.processes()
	sessions := newIdlers(t, s.proxy)
	sessions.join(users(4)...)
	work := use(t, 0)
	s.upgrade()

	stop := s.staysOK()
	for node := range s.Hosts {
		for _, part := range []string{checkpart.Hearing, checkpart.MemoryWrite, checkpart.StoreWrite} {
			mayPass := node != onlyReads || part != checkpart.StoreWrite
			cluster.Until(t, bound, fmt.Sprintf("%s has a result on %s", part, node), func() error {
				if is := s.partOf(node, part); is.Name == "" || (is.Value == "true") != mayPass {
					return fmt.Errorf("it is %v", is)
				}
				return nil
			})
		}
	}
	watch, _ := time.ParseDuration(os.Getenv("ROSTER_CALM"))
	pause.For(t.Context(), watch) // nothing may happen in this time
	t.Logf("%s has %v\n%s", onlyReads, s.partOf(onlyReads, checkpart.StoreWrite), s.CLI("status", "--check").OK(t).Stdout)

	stop()
	work.stop()
	if ended := sessions.endings(); len(ended) > 0 {
		t.Errorf("sessions have ended: %v", ended)
	}
	if now := s.processes(); !reflect.DeepEqual(now, processes) || len(now) != len(s.Hosts) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
}

// nextProgram returns the Stalwart to which a test upgrades. ROSTER_TEST_STALWART_NEXT names a real one.
func nextProgram(t *testing.T, version string) program.Program {
	next, err := program.Find(t.TempDir())
	if file := os.Getenv("ROSTER_TEST_STALWART_NEXT"); file != "" {
		next, err = program.At(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	if next = next.As(t, version); next.Version == program.PinnedBy050 {
		t.Skipf("set ROSTER_TEST_STALWART_NEXT to a Stalwart %s", version)
	}
	return next
}

func TestAClusterOf050UpgradesRosterAndThenStalwart(t *testing.T) {
	require.Long(t)
	const oldVersion = "STALWART_OLD_VERSION"
	s, _ := scenario{
		nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: program.PinnedBy050, upgradesStalwart: true,
		release: "0.5.0", users: users(4), noRetries: true,
		settings: func(now program.Settings) error { _, err := addAdmin(now); return err },
	}.start(t)
	if s == nil {
		return
	}
	next, before := nextProgram(t, program.V016), s.processes()
	sessions := newIdlers(t, s.proxy)
	sessions.join(users(4)...)
	work := use(t, 0)
	s.upgrade()
	s.awaitWarning("ok", oldVersion, len(s.like))
	work.stop()
	if ended := sessions.endings(); len(ended) > 0 {
		t.Errorf("sessions have ended: %v", ended)
	}
	if now := s.processes(); !reflect.DeepEqual(now, before) || len(now) != len(s.like) {
		t.Fatalf("mail servers were restarted: %v, before %v", now, before)
	}

	crashed := before["node-2"][0]
	if err := syscall.Kill(crashed, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	await.True(t, bound, "the old version starts again", func() bool {
		now := s.processes()["node-2"]
		return len(now) == 1 && now[0] != crashed
	})
	s.awaitWarning("ok", oldVersion, len(s.like))
	s.proxy.AwaitFullWeight("imap", slices.Collect(maps.Keys(s.Hosts))...)

	next.Install(t, s.servers.Path)
	work = use(t, 0)
	s.maintain()
	work.stop()
	s.awaitWarning("ok", oldVersion, 0)
	if now := s.processes(); len(now) != len(s.like) { // it leaves out those of a replaced file
		t.Errorf("the processes of %s are %v", next.Version, now)
	}
}
