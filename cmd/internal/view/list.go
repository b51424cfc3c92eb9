package view

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm"
	"roster/fsm/placement"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Assignments returns a table with one service on one node per line.
func Assignments(look Look, nodes []*v1.NodeAssignments) string {
	t := look.table("NODE", "SERVICE", "WANTED", "READY", "POOL", "SINCE", ">REVISION", "WHY")
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b *v1.NodeAssignments) int {
		return placement.Compare(a.GetNode(), b.GetNode())
	})
	for _, node := range nodes {
		for _, a := range node.GetAssignments() {
			ready := table.Paint(look.Paint.Warn, "no")
			if slices.Contains(node.GetReady(), a.GetService()) {
				ready = table.Paint(look.Paint.Good, "yes")
			}
			t.Row(node.GetNode(), a.GetService(), wantedState(a), ready, word.Or(a.GetPool()),
				word.Time(a.GetChangeTime()), a.GetRevision(), reasons.Text(a.GetReason()))
		}
	}
	return orNone(t, "Nothing is assigned.")
}

// wantedState returns the wanted state of an assignment, and whether it is a stand-in.
func wantedState(a *v1.Assignment) string {
	if a.GetStandIn() {
		return word.Of(a.GetWanted()) + ", stand-in"
	}
	return word.Of(a.GetWanted())
}

// Endpoints returns a table with one endpoint per line.
func Endpoints(look Look, endpoints []*v1.Endpoint, silent map[string]*v1.Node) string {
	t := look.table("SERVICE", "NODE", "ADDRESS", "TLS", "STATE")
	for _, endpoint := range endpoints {
		tls := word.None
		if endpoint.GetTls() != v1.Tls_TLS_NONE {
			tls = word.Of(endpoint.GetTls())
		}
		state := word.Of(endpoint.GetState())
		if node := silent[endpoint.GetNode()]; node != nil {
			state += ", no report since " + word.Time(node.GetStateChangeTime())
		}
		t.Row(endpoint.GetService(), endpoint.GetNode(), Address(endpoint), tls, table.Paint(look.StateStyle(endpoint.GetState()), state))
	}
	return orNone(t, "No service answers anywhere: nothing is assigned, or no agent named an endpoint.")
}

// Address returns an endpoint as host:port, with its path if it has one.
func Address(endpoint *v1.Endpoint) string {
	return net.JoinHostPort(endpoint.GetHost(), strconv.FormatUint(uint64(endpoint.GetPort()), 10)) + endpoint.GetPath()
}

// Members returns a table with one member per line.
func Members(look Look, members []*v1.Member) string {
	t := look.table("MEMBER", "ID", "ADDRESS", "RAFT ADDRESS", "ROLE", "VERSION")
	for _, member := range ByName(members) {
		t.Row(word.Or(member.GetName()), member.GetId(), member.GetAddress(), member.GetRaftAddress(),
			memberRole(look, member, members), word.Or(member.GetVersion()))
	}
	return orNone(t, "No member is known.")
}

// Revisions returns a table with one topology revision per line, from new to
// old.
func Revisions(look Look, revisions []*v1.TopologyRevision) string {
	t := look.table(">REVISION", "NAME", "TIME", "AUTHOR", "")
	for _, revision := range revisions {
		note := ""
		if of := revision.GetRollbackOf(); of != 0 {
			note = fmt.Sprintf("rollback to %d", of)
		}
		t.Row(revision.GetRevision(), revision.GetTopology().GetName(), word.Time(revision.GetCreateTime()),
			word.Or(revision.GetActor()), note)
	}
	return orNone(t, "No topology was applied yet.")
}

// Events returns a table with one event per line, from old to new.
func Events(look Look, events []*v1.Event) string {
	t := look.table(">INDEX", "TIME", "EVENT", "BY", "WHAT")
	for _, event := range slices.Backward(events) {
		t.Row(event.GetIndex(), word.Time(event.GetTime()), table.Paint(look.EventStyle(event), event.GetKind()),
			word.Who(event.GetActor()), EventText(event))
	}
	return orNone(t, "No event matches.")
}

// EventLines returns one event per line, in the given order, without a header.
func EventLines(look Look, events []*v1.Event) string {
	var out strings.Builder
	for _, event := range events {
		out.WriteString(Event(look, event) + "\n")
	}
	return out.String()
}

// Event returns one event as a line.
func Event(look Look, event *v1.Event) string {
	return fmt.Sprintf("%s  %s  %s", look.Paint.Dim(fmt.Sprintf("%-6d", event.GetIndex())+"  "+word.Time(event.GetTime())),
		EventKind(look, event), EventText(event))
}

// EventKind returns the kind of an event in its colour.
func EventKind(look Look, event *v1.Event) string {
	return look.EventStyle(event)(fmt.Sprintf("%-19s", event.GetKind()))
}

// EventStyle returns the colour of an event.
func (l Look) EventStyle(event *v1.Event) func(string) string {
	kind := event.GetKind()
	_, happened, _ := strings.Cut(kind, ".")
	switch {
	case happened == "down", strings.Contains(kind, "fail"), strings.Contains(kind, "broken"):
		return l.Paint.Bad
	case slices.Contains(warned, happened), kind == fsm.EventFreezeCreated, strings.Contains(kind, "refused"):
		return l.Paint.Warn
	case slices.Contains(welcome, happened):
		return l.Paint.Good
	default:
		return l.Paint.Note
	}
}

// These are second words of event kinds. Those in warned need attention, and
// those in welcome end a problem.
var (
	warned  = []string{"suspect", "not_ready", "drain", "stop", "stand-in", "frozen", "ahead", "began", "rejected"}
	welcome = []string{"ready", "up", "restored", "returned", "unfrozen", "confirmed", "adopted", "ended", "expired", "settled", "approved"}
)

// EventText returns the event's message and reason.
func EventText(event *v1.Event) string {
	text := reasons.Text(event.GetMessage())
	if text == "" {
		parts := []string{event.GetService(), event.GetNode(), event.GetPool(), event.GetMember()}
		text = strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
	}
	if event.GetReason() == nil {
		return text
	}
	return text + ": " + reasons.Text(event.GetReason())
}

// orNone returns the table, or the sentence none if there are no rows.
func orNone(t *table.Table, none string) string { return cmp.Or(t.String(), none+"\n") }
