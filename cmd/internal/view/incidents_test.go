package view_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	"roster/cmd/internal/table"
	"roster/cmd/internal/view"
	"roster/integration/rig/golden"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestEachIncidentFitsOneScreen(t *testing.T) {
	files, err := filepath.Glob("../../../server/status/testdata/incidents/*.txtpb")
	if err != nil || len(files) <= 10 {
		t.Fatalf("%d incidents: %v", len(files), err)
	}
	var all []*v1.Finding
	s := &v1.Status{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = prototext.Unmarshal(text, s)
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s.GetFindings()...)
		golden.Compare(t, "testdata/incidents/"+strings.TrimSuffix(filepath.Base(file), "pb"), oneScreen(t, view.Status(terminal, s, false)))
	}
	s.Findings = all
	oneScreen(t, view.Status(terminal, s, false))
	if shown := strings.Count(view.Status(terminal, s, true), "\nCause: "); shown != len(all) {
		t.Errorf("--all shows %d of %d findings", shown, len(all))
	}
}

func TestTheNodesOfNotesThatAreLeftOutAreNamed(t *testing.T) {
	s := &v1.Status{}
	for _, id := range []string{"mail-3", "mail-4", "mail-5", "mail-4"} {
		s.Findings = append(s.Findings, &v1.Finding{Cause: reasons.New(reasons.NodeCordoned, "node", id)})
	}
	if got := view.Findings(terminal, s, 24); strings.Count(got, "\n") != 2 || strings.Count(got, "mail-") != 3 {
		t.Errorf("want two lines that name each node once:\n%s", got)
	}
}

func TestNotesAreNotCalledFindings(t *testing.T) {
	s := &v1.Status{}
	for _, id := range []string{"mail-3", "mail-4"} {
		s.Findings = append(s.Findings, &v1.Finding{Cause: reasons.New(reasons.NodeCordoned, "nodes", id)})
	}
	if got := view.Findings(terminal, s, 24); !strings.Contains(got, "all 2 notes") {
		t.Error(got)
	}
}

func TestTheLastDeliveryIsQualifiedWhileNoBalancerWorks(t *testing.T) {
	for state, want := range map[v1.BalancerState]bool{v1.BalancerState_BALANCER_STATE_WORKS: false, v1.BalancerState_BALANCER_STATE_FAILS: true} {
		s := &v1.Status{Balancers: []*v1.Balancer{{Name: "lb", State: state}}, Verifiers: []*v1.VerifierStatus{{Name: "office"}}}
		if got := view.Status(terminal, s, false); strings.Contains(got, "skip the balancers") != want {
			t.Error(got)
		}
	}
}

func TestLongSentencesAreWrappedAlsoOnAWideTerminal(t *testing.T) {
	long := reasons.Quote(strings.Repeat("a long cause ", 12))
	members := &v1.Loss{Kind: v1.LossKind_LOSS_KIND_MEMBERS, Lost: []string{"m1"}, Quorum: true}
	oneScreen(t, view.Survive(terminal, &v1.SurviveResponse{Losses: []*v1.Loss{members}, LeftOut: []*v1.Reason{long}}))
	oneScreen(t, view.Explain(terminal, "imap", "mail-1", &v1.ExplainResponse{Reason: long}))
	oneScreen(t, view.UserPlaces(terminal, "ann", []*v1.UserPlace{{Offline: long}}))
	oneScreen(t, view.Maintenance(terminal, &v1.Maintenance{Nodes: []*v1.MaintenanceNode{{Node: "mail-1", Failure: long}}}, nil))
	refusal := &v1.CheckStopResponse{Reasons: []*v1.Reason{long}, Warnings: []*v1.Reason{long}}
	oneScreen(t, view.StopCheck(terminal, slices.Repeat([]string{"mail-1.example.org"}, 6), false, refusal))
	oneScreen(t, view.SafeMode(terminal, &v1.GetSafeModeResponse{SafeMode: &v1.SafeMode{Reason: long}}))
}

// terminal is wider than the longest line of a text.
var terminal = view.Look{Width: 200, Lines: 25}

func oneScreen(t *testing.T, screen string) string {
	t.Helper()
	if strings.Count(screen, "\n") > 24 || slices.ContainsFunc(strings.Split(screen, "\n"), func(line string) bool { return table.Width(line) > 100 }) {
		t.Errorf("this does not fit 24 lines of 100 columns:\n%s", screen)
	}
	return screen
}

func TestOneWarningHidesNoOtherKind(t *testing.T) {
	s := &v1.Status{}
	for _, code := range []string{"FIRST", "SECOND"} {
		s.Findings = append(s.Findings, &v1.Finding{Cause: reasons.OfNotice(&v1.Notice{Code: code, Text: code}, "mail-1", "")})
	}
	if got := view.Findings(terminal, s, 24); !strings.Contains(got, "SECOND") {
		t.Error(got)
	}
}

func TestAShortenedFindingKeepsItsNextStep(t *testing.T) {
	s := &v1.Status{}
	for i := range 4 {
		s.Findings = append(s.Findings, &v1.Finding{
			Effects: []*v1.Reason{reasons.New(reasons.EffectNone)}, Cause: reasons.Quote(strings.Repeat("a long cause ", 12)), Fix: reasons.Quote(fmt.Sprint("step-", i)),
		})
	}
	for lines := 12; lines < 24; lines++ {
		if got := view.Findings(view.Look{Width: 100}, s, lines); strings.Count(got, "step-") != 4 || strings.Count(got, "\n") > lines {
			t.Errorf("with room for %d lines:\n%s", lines, got)
		}
	}
}
