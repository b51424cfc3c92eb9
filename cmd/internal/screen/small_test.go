package screen_test

import (
	"fmt"
	"strings"
	"testing"

	"roster/cmd/internal/screen"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/integration/rig/fakemember"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestASmallTerminalShowsTheUnhealthyNodes(t *testing.T) {
	for _, nodes := range []int{3, 30, 300} {
		for lost := 1; lost <= min(5, nodes); lost++ {
			s := fakemember.Sample()
			s.State, s.Nodes = v1.StatusState_STATUS_STATE_DEGRADED, nil
			for i := range nodes {
				s.Nodes = append(s.Nodes, &v1.NodeStatus{Id: fmt.Sprintf("mail-%d", i+1), Region: "a", Zone: fmt.Sprintf("a%d", i%9), State: v1.NodeState_NODE_STATE_UP})
			}
			var down []string
			for _, n := range s.GetNodes()[nodes-lost:] {
				n.State = v1.NodeState_NODE_STATE_DOWN
				down = append(down, n.GetId())
			}
			s.Sentences = []*v1.Reason{reasons.With(reasons.New(reasons.NodeDown, "nodes", reasons.List(down)), reasons.New(reasons.FixStartAgents, "nodes", reasons.List(down)))}
			s.Findings = fakemember.Notes(s.GetSentences()...)

			status := view.Status(view.Look{Width: 80, Lines: 24}, s, false)
			watch := screen.Render(screen.Frame{Status: s, Events: fakemember.Events()}, screen.Size{Columns: 80, Lines: 24}, terminal.Paint{})
			for name, lines := range map[string][]string{"status": strings.Split(status, "\n"), "status --watch": watch} {
				var rows []string
				for _, line := range lines {
					if strings.Contains(line, " down ") || name == "status" {
						rows = append(rows, line)
					}
				}
				for _, id := range down {
					if !strings.Contains(strings.ReplaceAll(strings.Join(rows, " "), ",", ""), id+" ") || len(lines) > 24 {
						t.Errorf("%s: %d of %d nodes are down, and %s has no row, or %d lines are too many:\n%s", name, lost, nodes, id, len(lines), strings.Join(lines, "\n"))
						break
					}
				}
			}
		}
	}
}

func TestTheNotesStayOnAFullScreen(t *testing.T) {
	for lines := 8; lines <= 24; lines++ {
		frame := screen.Frame{Status: fakemember.Broken(), Events: fakemember.Events(), Notes: []string{"Web page", "export"}, LastError: "no answer"}
		got := screen.Render(frame, screen.Size{Columns: 80, Lines: lines}, terminal.Paint{})
		if !strings.HasSuffix(strings.Join(got, "\n"), " Web page\n export") {
			t.Errorf("%d lines do not end with the notes:\n%s", lines, strings.Join(got, "\n"))
		}
	}
}
