package idle

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// evenWithin is the longest wait for even sessions, also through DNS on a busy machine.
const evenWithin = 15 * time.Minute

// evenSite is Dovecots with rebalance_sessions, and their clients.
type evenSite struct {
	*site.Site
	t     *testing.T
	way   way
	ids   []string
	crowd *crowd
}

// newEvenSite returns a site on which two of the nodes have all sessions. It may return nil, as site.Enter does.
func newEvenSite(t *testing.T, w way, nodes, sessions int) *evenSite {
	require.Daemons(t)
	w.needs(t)
	c := site.Enter(t, cluster.Options{})
	if c == nil {
		return nil
	}
	s := &evenSite{Site: c, t: t, way: w}
	var all []cluster.Node
	for i := range nodes {
		n := gatedDovecot(c, fmt.Sprintf("node-%d", i+1))
		n.Balancer = &filev1.BalancerConfig{Listen: n.Host + ":7403", Allow: []string{netns.Hub}}
		all, s.ids = append(all, n), append(s.ids, n.ID)
	}
	c.Populate(all...)
	s.allow(2, sessions)
	s.crowd = newCrowd(t, w.start(t, c), sessions)
	return s
}

// allow applies a topology whose pool may grow to so many nodes. The sessions need all nodes.
func (s *evenSite) allow(nodes, sessions int) {
	name := fmt.Sprint("up-to-", nodes)
	target := math.Ceil(1.1 * float64(sessions) / float64(len(s.ids)))
	s.CLI("topology", "apply", "--yes", "-f", s.File(name+".yaml", fmt.Sprintf(`name: %s
pools: [{name: mailbox, services: [imap], scale: {metric: sessions, target: %v, min: 2, max: %d}}]
services: [{name: imap, drain_idle: 30s, rebalance_sessions: true}]
%s`, name, target, nodes, s.way.topology))).OK(s.t)
	s.untilReady(nodes)
}

func (s *evenSite) untilReady(nodes int) {
	s.Until(3*bound, fmt.Sprint("imap on ", nodes, " nodes"), func(now *cluster.Status) error {
		if now.Ready()["imap"] != nodes {
			return fmt.Errorf("%v: %s", now.Ready(), now.Sentences)
		}
		return nil
	})
}

// sessions asks the kernel of each host for its IMAP connections.
func (s *evenSite) sessions() (counts []int) {
	for _, id := range s.ids {
		counts = append(counts, strings.Count(site.Exec(s.t, s.Hosts[id].Argv("ss", "-Htn", "state", "established", "sport", "=", ":143")...), "\n"))
	}
	return counts
}

// fewestEnds returns how many sessions must move to bring each node within 20 % of its share.
func fewestEnds(counts []int) int {
	var share, lack, excess float64
	for _, n := range counts {
		share += float64(n) / float64(len(counts))
	}
	for _, n := range counts {
		lack += max(0, 0.8*share-float64(n))
		excess += max(0, float64(n)-1.2*share)
	}
	return int(math.Ceil(max(lack, excess)))
}

// attempts returns how many attempts have begun, and how many of them are over.
func (s *evenSite) attempts() (begun, over int) {
	var list struct{ Events []cluster.Event }
	if err := s.JSON(&list, "event", "list", "--kind", "sessions"); err != nil {
		s.t.Fatal(err)
	}
	for _, e := range list.Events {
		if e.Kind == "sessions.rebalancing" {
			begun++
		} else {
			over++
		}
	}
	return begun, over
}

// evensOut follows the sessions from the end of a change until Roster has finished.
func (s *evenSite) evensOut(after string) {
	t := s.t
	s.crowd.awaitAll()
	before, began := s.sessions(), time.Now()
	fewest := fewestEnds(before)
	if fewest == 0 {
		t.Fatalf("after %s, the sessions are even already: %v", after, before)
	}
	stopUploads := s.keepUploading(s.ids[slices.Index(before, slices.Max(before))])
	stopVisits := s.crowd.visit()
	var took time.Duration
	slowly(t, evenWithin, "the sessions are even after "+after, func() error {
		now := s.sessions()
		if fewestEnds(now) > 0 {
			took = time.Since(began)
			return fmt.Errorf("they are %v", now)
		}
		if begun, over := s.attempts(); begun != over {
			return fmt.Errorf("they are %v, and Roster has not finished", now)
		}
		return nil
	})
	stopVisits()
	ends := s.crowd.endsSince(began)
	t.Logf("%s, after %s: %v became %v, within 20 %% after %v; %d sessions ended, %.2f times the fewest, and at most %d in 30 s",
		t.Name(), after, before, s.sessions(), took.Round(time.Second), len(ends), float64(len(ends))/float64(fewest), mostWithin(ends, 30*time.Second))
	if most := mostWithin(ends, 30*time.Second); most > s.crowd.size/10 {
		t.Errorf("after %s, %d sessions ended within 30 s", after, most)
	}
	// After a reload only the weights steer, and with those an empty node is full when half of all sessions have ended.
	if s.way.hasWeights && len(ends) > max(3*fewest/2, 6*s.crowd.size/10) {
		t.Errorf("after %s, %d sessions ended, where %d suffice", after, len(ends), fewest)
	}
	if rude := slices.IndexFunc(ends, func(e end) bool { return !e.goodbye }); rude >= 0 {
		t.Errorf("after %s, a session of %s ended without a goodbye", after, ends[rude].user)
	}
	finished := time.Now()
	stopUploads()
	if later := s.crowd.endsSince(finished); len(later) > 0 {
		t.Errorf("after %s, %d more sessions ended when they were even", after, len(later))
	}
}

// slowly is like cluster.Until, for a condition that takes minutes.
func slowly(t *testing.T, bound time.Duration, what string, condition func() error) {
	t.Helper()
	await.Within(t, bound, 3*time.Second, what, condition)
}

// keepUploading uploads messages over one session on a node, each within 60 s. The same user has a quiet session
// there. stop waits for the last upload, and tests that all are whole and that both sessions are open.
func (s *evenSite) keepUploading(id string) (stop func()) {
	t, address := s.t, net.JoinHostPort(s.Hosts[id].Address, "143")
	busy, err := login(address, "ben")
	must(t, err)
	quiet, err := login(address, "ben")
	must(t, err)
	must(t, quiet.Begin("IDLE"))
	message := append([]byte("Subject: slow\r\n\r\n"), bytes.Repeat([]byte("a line of the attachment\r\n"), 4000)...)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	uploads := 0
	running.Go(func() {
		for ; ctx.Err() == nil; uploads++ {
			if err := upload(busy, message, 60); err != nil {
				t.Errorf("the upload on %s: %v", id, err)
				return
			}
		}
	})
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
		if err := errors.Join(quiet.Finish("DONE"), quiet.Logout(), busy.Logout()); err != nil {
			t.Errorf("a session of the user who uploads has ended: %v", err)
		}
		files, _ := filepath.Glob(filepath.Join(s.Dir, id, "mail", "ben", "[cn][ue][rw]", "*"))
		if len(files) != uploads {
			t.Errorf("%d uploads, and the files %v", uploads, files)
		}
		for _, file := range files {
			if stored, err := os.ReadFile(file); err != nil || !bytes.Equal(stored, bytes.ReplaceAll(message, []byte("\r"), nil)) {
				t.Errorf("an upload is not whole: %d bytes, %v", len(stored), err)
			}
			must(t, os.Remove(file))
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestQuietSessionsMoveToANewNode(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	const nodes, sessions = 3, 120
	s := newEvenSite(t, ways["HAProxy"], nodes, sessions)
	if s == nil {
		return
	}
	s.allow(nodes, sessions)
	s.evensOut("growth")
}

func TestLoweredWeightsLeaveNginxWithoutMembers(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	const nodes, sessions = 3, 120
	s := newEvenSite(t, ways["nginx"], nodes, sessions)
	if s == nil {
		return
	}
	untilFileHas := func(what, weight string, times int) {
		slowly(t, 3*bound, what, func() error {
			if text, err := os.ReadFile(filepath.Join(s.Dir, "nginx.conf")); strings.Count(string(text), ":143 weight="+weight+" ") != times {
				return errors.Join(err, fmt.Errorf("the file is:\n%s", text))
			}
			return nil
		})
	}
	s.allow(nodes, sessions)
	untilFileHas("the full nodes have a lower weight", "25", 2)
	for _, m := range s.Members {
		m.Kill()
	}
	began := time.Now()
	untilFileHas("all nodes have their normal weight", "100", nodes)
	t.Logf("the weights were normal after %v", time.Since(began).Round(time.Second))
	must(t, testmail.Visit(public, "ann"))
}

func TestAThousandSessionsEvenOut(t *testing.T) {
	require.Slow(t)
	const nodes, sessions = 4, 1000
	for name, w := range ways {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newEvenSite(t, w, nodes, sessions)
			if s == nil {
				return
			}
			s.allow(nodes, sessions)
			s.evensOut("growth")

			attempts, _ := s.attempts()
			maintenance := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "5s")
			slowly(t, evenWithin, "the maintenance ends", func() error {
				if maintenance.Running() {
					return errors.New(maintenance.Output())
				}
				return nil
			})
			if now, _ := s.attempts(); maintenance.ExitCode() != 0 || now != attempts {
				t.Fatalf("%d attempts began in the maintenance:\n%s", now-attempts, maintenance.Output())
			}
			s.untilReady(nodes)
			s.evensOut("a maintenance")

			lost := s.ids[0]
			s.crowd.expectFailures(true)
			s.Agents[lost].Kill()
			s.Hosts[lost].Crash()
			s.UntilState("down", lost)
			s.crowd.awaitAll()
			s.crowd.expectFailures(false)
			s.Revive(lost)
			s.untilReady(nodes)
			s.evensOut("a host's return")
		})
	}
}
