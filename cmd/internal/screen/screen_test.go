package screen_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/screen"
	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
	"roster/integration/rig/fakemember"
	"roster/integration/rig/golden"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) {
	if err := os.Setenv("TZ", "UTC"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

var usualSize = screen.Size{Columns: 80, Lines: 40}

func text(lines []string) string { return strings.Join(lines, "\n") + "\n" }

func notes() []string {
	return []string{"The API listens on 127.0.0.1:7101, 127.0.0.1:7102, 127.0.0.1:7103.", "In a second shell: roster topology apply -f FILE, roster node cordon node-3. Ctrl-C ends it."}
}

func TestTenNodesReadWellInEightyColumns(t *testing.T) {
	frame := screen.Frame{Status: fakemember.Sample(), Events: fakemember.Events()[2:], Notes: notes()}
	golden.Compare(t, "testdata/sample.golden", text(screen.Render(frame, usualSize, terminal.Paint{})))
}

func TestBackoffStandsOut(t *testing.T) {
	frame := screen.Frame{Status: fakemember.Broken(), Events: fakemember.Events(), Notes: notes(), LastError: "no member answers: 127.0.0.1:7101 refused the connection"}
	golden.Compare(t, "testdata/broken.golden", text(screen.Render(frame, usualSize, terminal.Paint{})))
}

func TestColoursTakeNoWidth(t *testing.T) {
	frame := screen.Frame{Status: fakemember.Broken(), Events: fakemember.Events(), Notes: notes()}
	plain := screen.Render(frame, usualSize, terminal.Paint{})
	painted := screen.Render(frame, usualSize, terminal.AlwaysPaint())
	if len(plain) != len(painted) {
		t.Fatalf("%d lines without colours, %d with", len(plain), len(painted))
	}
	for i := range plain {
		// Only the banner differs: with colours, it has spaces around it.
		if i > 0 && table.Width(plain[i]) != table.Width(painted[i]) {
			t.Errorf("line %d is %d columns wide without colours and %d with:\n%s\n%s", i, table.Width(plain[i]), table.Width(painted[i]), plain[i], painted[i])
		}
	}
}

// bigger returns the sample with more nodes.
func bigger(nodes int) *v1.Status {
	s := fakemember.Sample()
	for i := 11; i <= nodes; i++ {
		zone := fmt.Sprintf("%c%d", 'a'+i%3, 1+i%2)
		id := fmt.Sprintf("node-%d", i)
		s.Nodes = append(s.Nodes, &v1.NodeStatus{Id: id, Region: zone[:1], Zone: zone, State: v1.NodeState_NODE_STATE_UP, Services: []string{"imap"}})
		s.Services["imap"].Nodes = append(s.Services["imap"].Nodes, id)
	}
	return s
}

func TestManyNodesAreTakenTogetherByZone(t *testing.T) {
	frame := screen.Frame{Status: bigger(500), Events: fakemember.Events(), Notes: notes()}
	golden.Compare(t, "testdata/zones.golden", text(screen.Render(frame, usualSize, terminal.Paint{})))
}

func TestNothingIsDrawnOutsideTheTerminal(t *testing.T) {
	for _, status := range []*v1.Status{nil, {}, fakemember.Sample(), fakemember.Broken(), bigger(500)} {
		for columns := 1; columns <= 130; columns += 7 {
			for lines := 1; lines <= 60; lines += 3 {
				frame := screen.Frame{Status: status, Events: fakemember.Events(), Notes: notes(), LastError: "lastError"}
				got := screen.Render(frame, screen.Size{Columns: columns, Lines: lines}, terminal.AlwaysPaint())
				if len(got) > lines {
					t.Fatalf("%d lines drawn on %d", len(got), lines)
				}
				for _, line := range got {
					if table.Width(line) > columns {
						t.Fatalf("a line of %d columns drawn on %d: %q", table.Width(line), columns, line)
					}
				}
			}
		}
	}
}

func TestWhatRestrainsRosterIsDrawnAboveTheNodes(t *testing.T) {
	s := fakemember.Sample()
	s.State = v1.StatusState_STATUS_STATE_FROZEN
	s.Freezes = []*v1.Freeze{{Scope: "zone:a1", ExpireTime: timestamppb.New(fakemember.Began.Add(2 * time.Hour)), Actor: "roster://m/admin/ann", Reason: reasons.Quote("power test")}}
	s.SafeMode = &v1.SafeMode{StartTime: timestamppb.New(fakemember.Began), SilentNodeCount: 4, RegisteredNodeCount: 10}
	s.Sentences = []*v1.Reason{reasons.New(reasons.Frozen, "scope", "zone:a1", "until", "2026-05-04T14:00:00Z")}
	s.Findings = fakemember.Notes(s.GetSentences()...)
	s.Nodes[0].Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	s.Nodes[1].Frozen = true
	s.Nodes[2].Drained, s.Nodes[2].Cordoned = true, true
	s.Nodes[3].Services, s.Nodes[3].StandIns = []string{"imap", "jmap"}, []string{"imap"}
	s.Services["imap"].Nodes, s.Services["imap"].StandIns = append(s.Services["imap"].Nodes, "node-4"), []string{"node-4"}
	got := screen.Render(screen.Frame{Status: s}, usualSize, terminal.Paint{})
	golden.Compare(t, "testdata/restrained.golden", text(got))
	// Without a terminal, the line must have the freeze too, because `apply
	// --wait` may be waiting only for its end.
	if line := screen.Summary(s); !strings.Contains(line, s.GetFreezes()[0].GetScope()+" frozen until ") {
		t.Errorf("the summary does not name the freeze: %s", line)
	}
}

func TestWithoutATerminalEachChangeIsOneLine(t *testing.T) {
	var out strings.Builder
	s := screen.New(&out)
	defer func() { _ = s.Close() }() // it draws nothing here
	draw := func(frame screen.Frame) {
		t.Helper()
		if err := s.Draw(frame); err != nil {
			t.Fatal(err)
		}
	}
	if s.InPlace() {
		t.Fatal("a string is taken for a terminal")
	}
	events := fakemember.Events()
	draw(screen.Frame{Status: fakemember.Sample(), Notes: []string{"The API listens on 127.0.0.1:7101."}, Events: events[2:]})
	draw(screen.Frame{Status: fakemember.Sample(), Notes: []string{"The API listens on 127.0.0.1:7101."}, Events: events[2:]})
	draw(screen.Frame{Status: fakemember.Broken(), Notes: []string{"The API listens on 127.0.0.1:7101."}, Events: events})
	draw(screen.Frame{Status: fakemember.Broken(), Notes: []string{"The API listens on 127.0.0.1:7101."}, Events: events[:2], LastError: "no member answers"})
	golden.Compare(t, "testdata/lines.golden", out.String())
}
