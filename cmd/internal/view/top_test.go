package view

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/table"
	v1 "roster/proto/roster/v1"
)

func TestTopListsNodesInTheOrderOfStatus(t *testing.T) {
	series := []*v1.Series{{Service: "imap", Metric: "sessions", Value: new(1.0)}}
	load := &v1.Load{
		Services: []*v1.ServiceLoad{{Service: "imap"}},
		Nodes:    []*v1.NodeLoad{{Node: "node-10", Series: series}, {Node: "node-2", Series: series}},
	}
	if text := Top(Look{}, load, Chart{Length: time.Hour}); strings.Index(text, "node-10") < strings.Index(text, "node-2") {
		t.Errorf("got\n%s", text)
	}
}

func TestTopFitsTheTerminalAndKeepsTheBusiestNodes(t *testing.T) {
	load := &v1.Load{Services: []*v1.ServiceLoad{{Service: "smtp-outbound"}}, Pools: []*v1.PoolLoad{{Pool: "mailbox"}}}
	for i := range 200 {
		series := []*v1.Series{{Service: "smtp-outbound", Pool: "mailbox", Metric: "sessions", Value: new(float64(i))}}
		load.Nodes = append(load.Nodes, &v1.NodeLoad{Node: fmt.Sprint("node-", i), Series: series})
	}
	text := Top(Look{Width: 80, Lines: 24}, load, Chart{Length: time.Hour})
	for line := range strings.Lines(text) {
		if table.Width(strings.TrimSuffix(line, "\n")) > 80 {
			t.Errorf("too wide: %s", line)
		}
	}
	if strings.Count(text, "\n") != 23 || !strings.Contains(text, "node-199") {
		t.Errorf("got\n%s", text)
	}
}

// The leader has one value of a node for every three minutes, and at most an hour of them.
func TestTheChartOfANodeFitsItsHistory(t *testing.T) {
	now := time.Unix(0, 0).Add(24 * time.Hour)
	for age, want := range map[time.Duration]string{time.Minute: "AVERAGE OF LAST 1m", 11 * time.Minute: "LAST 11m (3m AVERAGES)", 24 * time.Hour: "LAST HOUR"} {
		const step = 3 * time.Minute
		start := now.Add(-min(age, time.Hour)).Truncate(step)
		span := &v1.Span{StartTime: timestamppb.New(start), StepDuration: durationpb.New(step), Values: make([]float64, now.Sub(start)/step)}
		load := &v1.Load{
			Time: timestamppb.New(now), HistoryStartTime: timestamppb.New(now.Add(-age)), Services: []*v1.ServiceLoad{{Service: "imap"}},
			Nodes: []*v1.NodeLoad{{Node: "n", Series: []*v1.Series{{Service: "imap", Metric: "sessions", Value: new(0.0), History: []*v1.Span{span}}}}},
		}
		_, nodes, _ := strings.Cut(Top(Look{}, load, Chart{Length: 24 * time.Hour}), "\nNODE ")
		if !strings.Contains(nodes, want+"\n") || strings.Contains(nodes, "·") {
			t.Errorf("after %s:\n%s", age, nodes)
		}
	}
}
