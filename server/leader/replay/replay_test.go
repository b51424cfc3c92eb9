package replay

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/integration/rig/require"
	"roster/internal/load/loadfile"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// elastic has the pools of the manual. times multiplies their max.
func elastic(times int) string {
	return fmt.Sprintf(`name: elastic
pools:
  - {name: mailbox, services: [imap], scale: {metric: sessions, target: 2000, min: 2, max: %d}}
  - {name: mx, services: [smtp], scale: {metric: connections, target: 20, min: 2, max: %d}}
  - {name: web, services: [jmap, webdav], all: true, min: 2}
`, 6*times, 5*times)
}

func replayOf(t *testing.T, source string, nodes int, file string) (*filev1.Replay, error) {
	t.Helper()
	top, err := topology.Parse("t.yaml", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	c, err := whatif.Offline(topology.SampleNodes(nodes), top, monday)
	if err != nil {
		t.Fatal(err)
	}
	load, err := loadfile.Parse([]byte(file), func() error { return nil })
	if err != nil {
		return nil, err
	}
	return Run(c, load, func(float64) error { return nil })
}

func mustReplay(t *testing.T, source string, nodes int, rows []row) *filev1.Replay {
	t.Helper()
	r, err := replayOf(t, source, nodes, csvOf(rows))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func sizesOf(pool *filev1.ReplayPool) (sizes []uint32) {
	for _, s := range pool.GetSizes() {
		sizes = append(sizes, s.GetSize())
	}
	return sizes
}

func TestReplaysBesideKubernetesAndTheIdealSize(t *testing.T) {
	require.Long(t)
	const day, week = 24 * 60, 7 * 24 * 60
	swing := func(m float64) float64 { return 6000 * (1 + 0.15*math.Sin(2*math.Pi*m/20)) }
	for _, c := range []struct {
		name         string
		times, nodes int
		rows         []row
		rises        float64
		noise        bool // it makes Kubernetes change sizes; faster noise does not, since its window hides it
	}{
		{"a week of office days", 1, 13, rowsOf(week, 1, noisy(office(2500, 11000), 0.03, 1), noisy(office(15, 60), 0.03, 2)), 7, false},
		{"the same with 200 nodes", 18, 200, rowsOf(week, 1, noisy(office(40000, 190000), 0.03, 1), noisy(office(250, 1100), 0.03, 2)), 7, false},
		{"a spam wave during the IMAP peak", 1, 13, rowsOf(day, 1, office(2500, 11000), wave(flat(25), 10*60+30, 11*60+15, 70)), 2, false},
		{"a storm of reconnects", 1, 13, rowsOf(4*60, 0.25, wave(wave(flat(5000), 60, 60.5, -4500), 60.5, 63, 6500), wave(flat(25), 60.5, 62, 60)), 2, false},
		{"noise of 15 % around a boundary", 1, 13, rowsOf(day, 1, noisy(flat(6000), 0.15, 3), flat(25)), 1, true},
		{"the same every 15 s", 1, 13, rowsOf(day, 0.25, noisy(flat(6000), 0.15, 4), flat(25)), 1, false},
		{"the same every 5 minutes", 1, 13, rowsOf(day, 5, noisy(flat(8000), 0.15, 5), flat(25)), 1, true},
		{"the same every 15 minutes", 1, 13, rowsOf(day, 15, noisy(flat(8000), 0.15, 6), flat(25)), 1, true},
		{"the same as a wave of 20 minutes", 1, 13, rowsOf(day, 1, swing, flat(25)), 1, true},
		{"the same with 200 nodes and noise", 18, 200, rowsOf(day, 1, noisy(flat(120000), 0.15, 7), flat(25)), 1, true},
		{"office days with noise of 15 %", 1, 13, rowsOf(week, 1, noisy(office(2500, 10000), 0.15, 8), noisy(office(15, 60), 0.15, 9)), 7, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			began := time.Now()
			r := mustReplay(t, elastic(c.times), c.nodes, c.rows)
			took := time.Since(began)
			pools := []baseline{{service: "imap", target: 2000, least: 2, most: 6 * c.times}, {service: "smtp-inbound", target: 20, least: 2, most: 5 * c.times}}
			ours := outcome{int(r.GetSizeChanges()), r.GetNodeMinutes(), r.GetMinutesOverloaded()}
			theirs, ideal := play(c.rows, (*baseline).kubernetes, slices.Clone(pools)...), play(c.rows, (*baseline).ideal, pools...)
			t.Logf("changes %d (Kubernetes %d, ideal %d); minutes overloaded %.2f (%.2f, %.2f); node-minutes %.2f × ideal (%.2f ×); replayed in %.1f s",
				ours.changes, theirs.changes, ideal.changes, ours.overloaded, theirs.overloaded, ideal.overloaded,
				ours.nodeMinutes/ideal.nodeMinutes, theirs.nodeMinutes/ideal.nodeMinutes, took.Seconds())
			if c.noise && 2*ours.changes > theirs.changes {
				t.Error("more than half of Kubernetes' changes")
			}
			if ours.overloaded > theirs.overloaded+c.rises {
				t.Error("overloaded for too long")
			}
			if ours.nodeMinutes > 1.25*ideal.nodeMinutes {
				t.Error("too many node-minutes")
			}
		})
	}
}

func TestAStepIsCountedExactly(t *testing.T) {
	r := mustReplay(t, elastic(1), 10, rowsOf(60, 10, wave(flat(4000), 10, 30, 5100), flat(0)))
	mailbox, web := r.GetPools()[0], r.GetPools()[2]
	if !slices.Equal(sizesOf(mailbox), []uint32{2, 5, 2}) || !slices.Equal(sizesOf(web), []uint32{6, 3, 6}) {
		t.Fatalf("mailbox %v, web %v", sizesOf(mailbox), sizesOf(web))
	}
	grown, shrunk := mailbox.GetSizes()[1].GetTime().AsTime(), mailbox.GetSizes()[2].GetTime().AsTime()
	// The second figure confirms the first after 5 s, and the nodes are ready 10 s later.
	if r.GetSizeChanges() != 2 || r.GetMinutesOverloaded() != 0.25 || math.Abs(r.GetNodeMinutes()-(4*60+3*shrunk.Sub(grown).Minutes())) > 0.01 {
		t.Errorf("%v", r)
	}
	if after := shrunk.Sub(monday) - 30*time.Minute; after < 10*time.Minute || after > 11*time.Minute {
		t.Errorf("it shrank %s after the load fell", after)
	}
}

func TestWhatFileAndTopologyDoNotShareIsNamed(t *testing.T) {
	rows := []row{{Time: monday, Service: "smtp", Metric: "connections", Value: 70}, {Time: monday.Add(time.Hour), Service: "imaps", Metric: "sessions"}}
	r := mustReplay(t, elastic(1), 10, rows)
	var codes []string
	for _, notice := range r.GetNotices() {
		codes = append(codes, notice.GetCode())
	}
	if !slices.Equal(codes, []string{reasons.ReplayNoRows, reasons.ReplayRowsUnused}) || !slices.Equal(sizesOf(r.GetPools()[1]), []uint32{2, 4}) {
		t.Errorf("%v", r)
	}
	rows[0].Metric = "queue"
	if _, err := replayOf(t, elastic(1), 10, csvOf(rows)); !errors.Is(err, ErrNoRows) {
		t.Errorf("without rows: %v", err)
	}
	if _, err := replayOf(t, "name: x\npools: [{name: a, services: [imap], all: true}]", 10, csvOf(rows)); !errors.Is(err, ErrNoScale) {
		t.Errorf("without scale: %v", err)
	}
}

func TestAGapIsNamed(t *testing.T) {
	rows := slices.Delete(rowsOf(300, 1, flat(5000), flat(25)), 2*61, 2*180)
	notices := mustReplay(t, elastic(1), 10, rows).GetNotices()
	if len(notices) != 2 || notices[0].GetCode() != reasons.ReplayGap || notices[0].GetArgs()["window"] != "2h" {
		t.Errorf("%v", notices)
	}
}

func TestRowsThatMayBeNodesAreNamed(t *testing.T) {
	for name, row := range map[string]func(minute, node int) (second, value int){
		"at even steps": func(m, n int) (int, int) { return 60*m + 20*n, 1000 + m + 200*n },
		"equal rows":    func(m, _ int) (int, int) { return 60 * m, 1000 + m },
	} {
		file := "time,imap sessions,smtp-inbound connections\n"
		for i := range 300 {
			second, value := row(i/3, i%3)
			file += fmt.Sprintf("%d,%d,\n", 1768291200+second, value)
		}
		r, err := replayOf(t, elastic(1), 10, file)
		if err != nil || slice.Find(r.GetNotices(), (*v1.Reason).GetCode, reasons.ReplayRepeats).GetArgs()["count"] != "3" {
			t.Errorf("%s: %v, %v", name, r.GetNotices(), err)
		}
	}
}

func TestANameThatChangesHalfwayIsNeverSilent(t *testing.T) {
	for name, refused := range map[[2]string]bool{
		{"imap", "session"}: true, {"imap", "imap_sessions"}: true, {"imaps", "sessions"}: true,
		{"imap", "clients"}: true, {"imap", "cpu"}: false, {"jmap", "sessions"}: false,
	} {
		for _, from := range []int{0, 60} {
			rows := rowsOf(59, 1, flat(5000), flat(25))
			for i := from; i < from+60; i += 2 {
				rows[i].Service, rows[i].Metric = name[0], name[1]
			}
			r, err := replayOf(t, elastic(1), 10, csvOf(rows))
			named := len(r.GetNotices()) == 1 && r.GetNotices()[0].GetCode() == reasons.ReplayGap
			if _, is := errors.AsType[*loadfile.Error](err); is != refused || named == refused {
				t.Errorf("%v from row %d: %v, %v", name, from, r.GetNotices(), err)
			}
		}
	}
}

func TestColumnsWithoutAMetricGetTheOneThatTheirPoolsFollow(t *testing.T) {
	const rows = "\n2026-01-13 08:00,7000,5\n2026-01-13 09:00,7000,5\n"
	r, err := replayOf(t, elastic(1), 10, "Time,imap,jmap"+rows)
	if err != nil || r.GetNotices()[0].GetCode() != reasons.ReplayAssumes || !slices.Equal(sizesOf(r.GetPools()[0]), []uint32{2, 4}) {
		t.Errorf("%v, %v", r, err)
	}
	_, err = replayOf(t, elastic(1), 10, "Time,imap,smtp"+rows)
	if e, ok := errors.AsType[*loadfile.Error](err); !ok || !e.Ambiguous {
		t.Errorf("with two metrics: %v", err)
	}
}
