package change

import (
	"fmt"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/checker/history"
	"roster/integration/checker/judge"
	"roster/integration/cluster"
	"roster/integration/loopback"
	"roster/integration/require"
)

// In places, two nodes exchange their services. Each node restarts all its services
// when one of them starts, so no order of moves keeps the floors.
const places = `name: %s
pools:
  - {name: mailbox, services: [imap], count: 1, nodes: [%s]}
  - {name: web,     services: [jmap], count: 1, nodes: [%s]}
`

const twoNodes = `- {id: node-1, region: a, zone: a1, services: [imap, jmap]}
- {id: node-2, region: a, zone: a1, services: [imap, jmap]}
`

func TestGoingBelowAFloorNeedsConsentAndBreaksNoOtherFloor(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	dir := loopback.Dir(t)
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		writeFile(t, path, text)
		return path
	}
	// The servers take some time to start, as real daemons do. So the checker notices
	// every restart.
	c := cluster.Dev(t, "--nodes", file("nodes.yaml", twoNodes), "-f", file("before.yaml", fmt.Sprintf(places, "before", "node-1", "node-2")),
		"--daemon", "shared", "--start-delay", "400ms")
	watcher := cluster.Watch(t, c.NodeTargets("imap", "jmap"), 20*time.Millisecond, cluster.DevHeartbeat)
	floors := map[string]int{"imap": 1, "jmap": 1}
	watcher.Floors(floors)
	watcher.Expect("before", floors)

	after := file("after.yaml", fmt.Sprintf(places, "after", "node-2", "node-1"))
	var shown struct {
		Plan plan `json:"plan"`
	}
	cluster.Until(t, time.Minute, "plan", func() error { return c.JSON(&shown, "topology", "plan", "-f", after) })
	if shown.Plan.KeepsFloors || len(shown.Plan.BelowFloor) == 0 {
		t.Fatalf("the plan shows no service below its floor: %+v", shown)
	}
	refused := c.CLI("topology", "apply", "-f", after, "--yes", "--allow-stop")
	if refused.Code != 1 {
		t.Errorf("applied without a word: %s", refused)
	}
	wantWords(t, "the refusal", refused.Stderr, "--allow-below-floor", "floor")
	cluster.HoldsFor(t, time.Second, "after it was refused", func() error {
		status, err := c.Status()
		if err == nil && status.Topology.Name != "before" {
			err = fmt.Errorf("%+v is in force", status.Topology)
		}
		return err
	})

	// The plan has named each floor that it breaks, and by how much.
	least := map[string]int{}
	for _, g := range shown.Plan.BelowFloor {
		least[g.Service] = g.Ready
	}
	watcher.Accepted("--allow-below-floor", least)
	watcher.Applied("two nodes change places")
	c.CLI("topology", "apply", "-f", after, "--yes", "--allow-stop", "--allow-below-floor").OK(t)
	c.Until(2*time.Minute, "they have changed places", func(s *cluster.Status) error {
		if s.Topology.Name != "after" || !s.Settled || !maps.Equal(s.Ready(), floors) {
			return fmt.Errorf("%+v, settled %v, ready %v: %v", s.Topology, s.Settled, s.Ready(), s.Sentences)
		}
		return nil
	})
	watcher.Floors(floors)
	watcher.Expect("after", floors)
	watcher.Verdict()

	records, err := history.Read(filepath.Join(watcher.Dir, history.FileName))
	if err != nil {
		t.Fatal(err)
	}
	found, err := judge.Judge(records, judge.Options{BlindAfter: 15, ExpectWithin: 15})
	if err != nil {
		t.Fatal(err)
	}
	if len(found.Dips) == 0 {
		t.Error("the checker saw no service below its floor")
	}
	for _, dip := range found.Dips {
		if _, announced := least[dip.Service]; !announced || dip.Cause != "accepted" {
			t.Errorf("the plan announced %+v, but there was %+v", shown.Plan.BelowFloor, dip)
		}
	}
}
