package loadfile

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"time"
)

const begin = 1768291200

// byNode returns a row with the value 100 for each minute and node. second says when the node is asked;
// below 0 it has no row. column is the name of the column with the node.
func byNode(column string, minutes, nodes int, second func(minute, node int) int) string {
	var text strings.Builder
	text.WriteString("time,service,metric,value," + column + "\n")
	for m := range minutes {
		for n := range nodes {
			if s := second(m, n); s >= 0 {
				fmt.Fprintf(&text, "%d,imap,sessions,100,mail-%d\n", begin+60*m+s, n)
			}
		}
	}
	return text.String()
}

func TestRowsOfNodesAreAddedUpOrRefused(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, second := range map[string]func(m, n int) int{
		"in turn":      func(_, n int) int { return 3 * n },
		"with jitter":  func(_, n int) int { return 3*n + random.IntN(3) },
		"all minute":   func(_, n int) int { return []int{0, 17, 31, 3, 44, 8, 50, 25, 36, 56}[n] },
		"in any order": func(m, n int) int { return (m + n) % 11 },
		"with holes": func(m, n int) int {
			if m%20 == 5 && n == 0 {
				return -1
			}
			return n
		},
	} {
		for _, nodes := range []int{2, 3, 10} {
			load, err := read(byNode("Node", 100, nodes, second))
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range load.Series[0].Samples {
				if s.Value != float64(100*nodes) {
					t.Errorf("%d nodes %s: %v at %s", nodes, name, s.Value, s.when())
				}
			}
			_, err = read(byNode("note", 100, nodes, second))
			if e, ok := errors.AsType[*Error](err); !ok || !e.Ambiguous {
				t.Errorf("%d nodes %s, without their names: %v", nodes, name, err)
			}
		}
	}
}

func TestANodeThatLeavesHasNoLoad(t *testing.T) {
	load, err := read(byNode("host", 60, 2, func(m, n int) int { return -n * (m / 20 % 2) }))
	if err != nil {
		t.Fatal(err)
	}
	if s := load.Series[0]; s.Samples[19].Value != 200 || s.Samples[20].Value != 100 || s.Samples[40].Value != 200 || s.FewestNodes != 1 || s.MostNodes != 2 {
		t.Errorf("%+v", s.Samples)
	}
}

func TestUnevenTotalsAreNotTakenForNodes(t *testing.T) {
	steps, uneven, random := head, head, rand.New(rand.NewPCG(1, 2))
	for i, at := 0, begin; i < 200; i, at = i+1, at+1+int(10*random.ExpFloat64()) {
		steps += fmt.Sprintf("%d,imap,sessions,%d\n%d,imap,sessions,%d\n", begin+600*i, i, begin+600*i+599, i)
		uneven += fmt.Sprintf("%d,imap,sessions,%d\n", at, i)
	}
	for _, source := range []string{steps, uneven} {
		if load, err := read(source); err != nil || load.Series[0].Rounds != 0 {
			t.Error(load, err)
		}
	}
}

func TestBlankCellsAreGaps(t *testing.T) {
	source := "time,imap sessions\n"
	for m, value := range []string{"", "1", "1", "1", "NaN", "", "1", "1"} {
		source += fmt.Sprintf("%d,%s\n", begin+60*m, value)
	}
	load, err := read(source)
	if err != nil {
		t.Fatal(err)
	}
	if count, longest := load.Gaps(load.Series[0]); count != 2 || longest != (Gap{load.Start.Add(3 * time.Minute), 3 * time.Minute}) {
		t.Errorf("%d gaps, %v", count, longest)
	}
}

func TestReadingKeepsTheTextButNoCellsAndCanBeStopped(t *testing.T) {
	source := []byte(byNode("node", 2000, 50, func(_, n int) int { return n }))
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before, most, calls := heap(), 0, 0
	_, err := Parse(source, func() error {
		if calls++; calls%100 == 0 {
			most = max(most, heap()-before)
		}
		return nil
	})
	if err != nil || most == 0 || most > 2*len(source) {
		t.Errorf("%d bytes for a file of %d: %v", most, len(source), err)
	}
	for _, left := range []int{0, calls / 4, calls * 3 / 4} {
		_, err := Parse(source, func() error {
			if left--; left < 0 {
				return context.Canceled
			}
			return nil
		})
		if !errors.Is(err, context.Canceled) || left < -5 {
			t.Errorf("%d calls after the stop: %v", -left, err)
		}
	}
}
