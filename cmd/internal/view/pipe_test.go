package view

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/terminal"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// rowsWith returns the words of each line of a text whose word number i is word.
func rowsWith(text string, i int, word string) (rows [][]string) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > i && words[i] == word {
			rows = append(rows, words)
		}
	}
	return rows
}

func TestAPipeGetsEachLongTextOnOneLine(t *testing.T) {
	text := strings.Repeat("a long cause ", 20) + "ends here"
	long := reasons.Quote(text)
	fault := &v1.Finding{Cause: long, Effects: []*v1.Reason{reasons.Quote("none")}}
	impaired := &v1.Spare{Node: "mail-2", Services: []*v1.ServiceHealth{{Grade: v1.Grade_GRADE_IMPAIRED, Signals: []*v1.Signal{{Name: "works", Detail: text}}}}}
	members := &v1.Loss{Kind: v1.LossKind_LOSS_KIND_MEMBERS, Lost: []string{"m1"}, Quorum: true}
	start := &v1.Move{Node: "mail-1", Service: "imap", Action: v1.Action_ACTION_START, Pool: text}
	for name, draw := range map[string]func(Look) string{
		"status":          func(l Look) string { return Status(l, &v1.Status{Findings: []*v1.Finding{fault}}, false) },
		"status's spares": func(l Look) string { return Status(l, &v1.Status{Spares: []*v1.Spare{impaired}}, false) },
		"a finding without room": func(l Look) string {
			return Findings(l, &v1.Status{Findings: []*v1.Finding{{Cause: reasons.Quote("first"), Effects: fault.GetEffects()}, fault}}, 5)
		},
		"freeze list": func(l Look) string { return Freezes(l, []*v1.Freeze{{Scope: "cluster", Reason: long}}) },
		"event list":  func(l Look) string { return Events(l, []*v1.Event{{Kind: "freeze.created", Message: long}}) },
		"survive": func(l Look) string {
			return Survive(l, &v1.SurviveResponse{Losses: []*v1.Loss{members}, LeftOut: []*v1.Reason{long}})
		},
		"explain":      func(l Look) string { return Explain(l, "imap", "mail-1", &v1.ExplainResponse{Reason: long}) },
		"explain user": func(l Look) string { return UserPlaces(l, "ann", []*v1.UserPlace{{Offline: long}}) },
		"maintenance": func(l Look) string {
			return Maintenance(l, &v1.Maintenance{Nodes: []*v1.MaintenanceNode{{Node: "mail-1", Failure: long}}}, nil)
		},
		"ok-to-stop": func(l Look) string {
			return StopCheck(l, []string{"mail-1"}, false, &v1.CheckStopResponse{Warnings: []*v1.Reason{long}})
		},
		"safe-mode": func(l Look) string { return SafeMode(l, &v1.GetSafeModeResponse{SafeMode: &v1.SafeMode{Reason: long}}) },
		"plan": func(l Look) string {
			return Plan(l, &v1.PlanTopologyResponse{Plan: &v1.Plan{Waves: []*v1.Wave{{Moves: []*v1.Move{start}}}}}, false)
		},
		"a result": func(l Look) string { return Prose(l, text+"\n") },
	} {
		if got := draw(Look{}); !strings.Contains(got, text) {
			t.Errorf("%s breaks or shortens a line:\n%s", name, got)
		}
	}
}

func TestAPipeGetsARowForEachServiceAndEvent(t *testing.T) {
	services := []string{"smtp-inbound", "smtp-outbound"}
	assigned := &v1.NodeAssignments{Node: "mail-1.fra.mail.example.net"}
	node := &v1.Node{Id: "mail-1", Region: "eu", Claims: &v1.NodeClaims{Region: "us"}}
	var events []*v1.Event
	for _, service := range services {
		assigned.Assignments = append(assigned.Assignments, &v1.Assignment{Service: service, Revision: 77, Reason: reasons.Quote(strings.Repeat("why ", 30))})
		node.Claims.Services = append(node.Claims.Services, &v1.ServiceClaim{Name: service, Driver: "exec"})
		node.Reports = append(node.Reports, &v1.ServiceReport{Service: service, State: v1.ServiceState_SERVICE_STATE_STOPPED, Detail: "idle"})
		events = append(events, &v1.Event{
			Index: 12, Time: &timestamppb.Timestamp{}, Kind: "service.ready", Node: "mail-1", Service: service, Message: reasons.OfEvent("service.ready", "service", service),
		})
	}
	stop := &v1.CheckStopResponse{Ready: map[string]uint32{"smtp-inbound": 0, "smtp-outbound": 2}, Reasons: []*v1.Reason{
		reasons.New(reasons.StopBreaksFloor, "service", "smtp-inbound", "ready", "0", "floor", "1"),
		reasons.New(reasons.StopKeepsFloor, "service", "smtp-outbound", "ready", "2", "floor", "1"),
		reasons.New(reasons.StopKeepsFloor, "service", "smtp-outbound", "part", "zone=a", "ready", "1", "floor", "1"),
	}}
	assignments := Assignments(Look{}, []*v1.NodeAssignments{assigned})
	details := Node(Look{}, &v1.GetNodeResponse{Node: node}, nil)
	answer := StopCheck(Look{}, []string{"mail-1"}, false, stop)
	for _, service := range services {
		if rows := rowsWith(assignments, 1, service); len(rows) != 1 || !slices.Contains(rows[0], "77") {
			t.Errorf("assignment list lacks the whole row of %s:\n%s", service, assignments)
		}
		if rows := rowsWith(details, 0, service); len(rows) != 1 || !slices.Equal(rows[0][6:], []string{"exec", "-", "idle"}) {
			t.Errorf("node get lacks the whole row of %s:\n%s", service, details)
		}
		if len(rowsWith(answer, 0, service)) != 1 {
			t.Errorf("ok-to-stop needs one row for %s:\n%s", service, answer)
		}
	}
	if rows := rowsWith(details, 0, "region"); len(rows) != 1 || !slices.Equal(rows[0], []string{"region", "eu", "us", "-"}) {
		t.Errorf("node get lacks a column of the settings:\n%s", details)
	}
	if list := Events(Look{}, events); len(rowsWith(list, 0, "12")) != len(events) {
		t.Errorf("event list lacks a row with an index:\n%s", list)
	}
}

func TestAPlanHasItsBasisAtTheStartOfALine(t *testing.T) {
	start := &v1.Move{Node: "mail-1", Service: "imap", Action: v1.Action_ACTION_START}
	plan := &v1.PlanTopologyResponse{Plan: &v1.Plan{Basis: "b-20", Waves: []*v1.Wave{{Moves: []*v1.Move{start}}}}}
	for _, look := range []Look{{}, {Width: 80, Paint: terminal.AlwaysPaint()}} {
		text := Plan(look, plan, false)
		if rows := rowsWith(text, 0, "Basis:"); len(rows) != 1 || !slices.Equal(rows[0][1:], []string{"b-20"}) {
			t.Errorf("with %d columns:\n%s", look.Width, text)
		}
	}
}

func TestAPipeGetsTheWordsOfATerminal(t *testing.T) {
	endpoint := func(state v1.EndpointState, verdict v1.Verdict, down map[string]*v1.Node) func(Look) string {
		return func(l Look) string {
			return Endpoints(l, []*v1.Endpoint{{Service: "imap", Node: "mail-1", State: state, Verdict: verdict}}, down)
		}
	}
	down := map[string]*v1.Node{"mail-1": {StateChangeTime: &timestamppb.Timestamp{}}}
	frozen := &v1.Node{Id: "mail-1", State: v1.NodeState_NODE_STATE_UP, HostFreeze: "freeze file"}
	stopped := &v1.Node{
		Id: "mail-1", State: v1.NodeState_NODE_STATE_UP,
		Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}},
		Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING}},
	}
	lost := &v1.Member{Id: "1", Voter: true, State: v1.MemberState_MEMBER_STATE_SILENT}
	for _, c := range []struct {
		draw func(Look) string
		want string
	}{
		{endpoint(v1.EndpointState_ENDPOINT_STATE_NOT_READY, v1.Verdict_VERDICT_SICK, nil), reasons.WordSick},
		{endpoint(v1.EndpointState_ENDPOINT_STATE_NOT_READY, v1.Verdict_VERDICT_GONE, nil), reasons.WordStopped},
		{endpoint(v1.EndpointState_ENDPOINT_STATE_UNKNOWN, v1.Verdict_VERDICT_SILENT, down), reasons.WordDown + " since"},
		{func(l Look) string { return Nodes(l, []*v1.Node{frozen}) }, "frozen"},
		{func(l Look) string { return Nodes(l, []*v1.Node{stopped}) }, reasons.WordStopped},
		{func(l Look) string { return Members(l, []*v1.Member{lost}) }, "follower, no answer"},
	} {
		for _, look := range []Look{{}, {Width: 200}} {
			if got := c.draw(look); !strings.Contains(got, c.want) {
				t.Errorf("with %d columns, %q is missing:\n%s", look.Width, c.want, got)
			}
		}
	}
}
