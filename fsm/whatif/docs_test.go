package whatif

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"roster/proto/reasons"
)

// The figures and fixes in docs/reference/placement.md must match the example topology.
func TestTheTablesInTheDocsAreTrue(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/placement.md")
	if err != nil {
		t.Fatal(err)
	}
	c := example(t, "geographic")
	s := c.newLossAnalysis()
	r := c.Survive(SurviveOptions{Pairs: true})
	fixes := map[string]string{}
	for _, l := range r.GetFatalAtOnce() {
		fixes[nameOf(l.GetKind().String(), l.GetLost())] = strings.Join(reasons.Texts(l.GetFixes()), "; ")
	}
	readyCounts := map[string]string{"nothing": cells(s.ready, s.ready)}
	for _, l := range r.GetLosses() {
		var ready, recovered []uint32
		for _, service := range l.GetServices() {
			ready, recovered = append(ready, service.GetReady()), append(recovered, service.GetRecovered())
		}
		readyCounts[nameOf(l.GetKind().String(), l.GetLost())] = cells(ready, recovered)
	}
	rows := 0
	for row := range strings.SplitSeq(string(text), "\n") {
		parts := strings.Split(row, " | ")
		name := strings.TrimPrefix(parts[0], "| ")
		if len(parts) == 2 && fixes[name] != "" {
			rows++
			if got := strings.TrimSuffix(parts[1], " |"); got != fixes[name] {
				t.Errorf("%s: the page has %q, and it is %q", name, got, fixes[name])
			}
		}
		if len(parts) == 6 && readyCounts[name] != "" {
			rows++
			if got := strings.TrimSuffix(strings.Join(parts[1:], " | "), " |"); got != readyCounts[name] {
				t.Errorf("%s: the page has %s, and it is %s", name, got, readyCounts[name])
			}
		}
	}
	if rows != 3 {
		t.Errorf("%d rows were recognised", rows)
	}
}

func nameOf(kind string, lost []string) string {
	name := strings.Join(lost, " ")
	if place := strings.ToLower(strings.TrimPrefix(kind, "LOSS_KIND_")); place == "zone" || place == "region" {
		name = place + " " + name
	}
	return name
}

func cells(ready, recovered []uint32) string {
	var out []string
	for i, n := range ready {
		cell := fmt.Sprint(n)
		if n == 0 {
			cell = "**0**"
		}
		if recovered[i] != n {
			cell += fmt.Sprintf(" → %d", recovered[i])
		}
		out = append(out, cell)
	}
	return strings.Join(out, " | ")
}
