package platform

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/outage"
	"roster/integration/rig/platform"
	"roster/internal/release"
	"roster/proto/pause"
)

// One host has the default checks and quiet sessions. It has no balancer, so the agent causes all its work.
func TestBenchIdleAgent(t *testing.T) {
	outage.Require(t)
	sizes := map[string][]int{"short": {10_000}, "full": {10_000, 100_000}, "large": {100_000}}[os.Getenv("ROSTER_BENCH")]
	if os.Getenv("ROSTER_BENCH_ROOM") == "" {
		// The test's own namespace does not show the machine's limit of pids.
		t.Setenv("ROSTER_BENCH_ROOM", strconv.Itoa(roomForProcesses(t)))
		released, _ := cluster.Release(t, "../..", release.Newest().Version)
		t.Setenv("ROSTER_BENCH_RELEASE", released)
	}
	for _, sessions := range sizes {
		for _, agent := range []string{"acts", "released", "observes"} {
			t.Run(fmt.Sprint(sessions, "-", agent), func(t *testing.T) {
				p := boot(t, platform.Options{Hosts: 1})
				if p == nil {
					return
				}
				h := p.Hosts[0]
				if agent == "released" {
					h.Agent.Program = os.Getenv("ROSTER_BENCH_RELEASE")
				}
				processes := min(sessions/2, must(strconv.Atoi(os.Getenv("ROSTER_BENCH_ROOM"))))
				crowd(h, sessions, processes)
				p.Adopt()
				if agent != "observes" {
					p.Serve()
				}
				p.UntilLoad(platform.Bound, "the agent counts the sessions", func(l *cluster.Load) error {
					return l.Within("imap", "sessions", float64(sessions), float64(sessions+5))
				})
				t.Logf("%s, with %d sessions and %d processes:\n%s", agent, sessions, processes, measureCost(t, h))
				p.UntilLoad(platform.Bound, "the agent knows Dovecot's processor time", func(l *cluster.Load) error { return l.Within("imap", "cpu", 0, 100) })
			})
		}
	}
}

func measureCost(t *testing.T, h *platform.Host) string {
	seconds := must(strconv.Atoi(cmp.Or(os.Getenv("ROSTER_BENCH_SECONDS"), "60")))
	pause.For(t.Context(), 10*time.Second) // the agent finishes its start
	before := costSoFar(t, h)
	pause.For(t.Context(), time.Duration(seconds)*time.Second) // the time that is measured
	after := costSoFar(t, h)

	long := after.at.Sub(before.at)
	percent := func(ticks int) float64 { return float64(ticks) / long.Seconds() } // a second has 100 ticks
	perMinute := func(lines int) float64 { return float64(lines) / long.Minutes() }
	return fmt.Sprintf("of one processor, in %.0f s: agent %.1f %%, with its commands %.1f %%, whole host %.1f %%\n"+
		"log lines a minute: Dovecot %.0f, Postfix %.0f\nresident memory: %d MiB",
		long.Seconds(), percent(after.agent-before.agent), percent(after.withCommands-before.withCommands), percent(after.host-before.host),
		perMinute(after.dovecotLines-before.dovecotLines), perMinute(after.postfixLines-before.postfixLines), after.kibibytes/1024)
}

// cost has processor times in ticks.
type cost struct {
	at                         time.Time
	agent, withCommands, host  int
	dovecotLines, postfixLines int
	kibibytes                  int
}

func costSoFar(t *testing.T, h *platform.Host) cost {
	root := h.Path("")
	agent := numberAfter(t, root+"/run/agent.pid", "")
	all := readProcesses(root + "/proc")
	return cost{
		at: time.Now(), agent: all.own[agent], withCommands: all.withDescendants(agent), host: all.withDescendants(0),
		dovecotLines: strings.Count(h.Log("dovecot"), "\n"), postfixLines: strings.Count(h.Log("postfix"), "\n"),
		kibibytes: numberAfter(t, fmt.Sprintf("%s/proc/%d/status", root, agent), "VmRSS:"),
	}
}

// processTree has, by process id, its own ticks, those of children that have ended, and its other children.
type processTree struct {
	own, ended map[int]int
	children   map[int][]int
}

func readProcesses(proc string) processTree {
	const parent, user, system, childrenUser, childrenSystem = 1, 11, 12, 13, 14 // columns after the name
	all := processTree{own: map[int]int{}, ended: map[int]int{}, children: map[int][]int{}}
	for _, entry := range must(os.ReadDir(proc)) {
		id, notProcess := strconv.Atoi(entry.Name())
		text, ended := os.ReadFile(proc + "/" + entry.Name() + "/stat")
		if notProcess != nil || ended != nil {
			continue
		}
		_, rest, _ := strings.Cut(string(text), ") ")
		fields := strings.Fields(rest)
		column := func(i int) int { return must(strconv.Atoi(fields[i])) }
		all.own[id] = column(user) + column(system)
		all.ended[id] = column(childrenUser) + column(childrenSystem)
		all.children[column(parent)] = append(all.children[column(parent)], id)
	}
	return all
}

func (all processTree) withDescendants(id int) int {
	ticks := all.own[id] + all.ended[id]
	for _, child := range all.children[id] {
		ticks += all.withDescendants(child)
	}
	return ticks
}

// numberAfter returns the number that follows a text in a file.
func numberAfter(t *testing.T, path, text string) (number int) {
	t.Helper()
	_, rest, _ := strings.Cut(string(must(os.ReadFile(path))), text)
	if _, err := fmt.Sscan(rest, &number); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return number
}
