package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MayHaveFault reports whether a node is not up, or has a service whose grade is not good.
func MayHaveFault(answer *v1.GetNodeResponse) bool {
	isNotGood := func(h *v1.ServiceHealth) bool { return health.GradeOf(h.GetGrade()) != health.Good }
	return answer.GetNode().GetState() != v1.NodeState_NODE_STATE_UP || slices.ContainsFunc(answer.GetHealth(), isNotGood)
}

// Node returns all details of one node, and the faults of a status that are about it. s may be nil.
func Node(look Look, answer *v1.GetNodeResponse, s *v1.Status) string {
	var out strings.Builder
	node := answer.GetNode()
	settings := cmp.Or(node.GetSettings(), &v1.NodeSettings{}) // nil until an operator changes them

	fmt.Fprintf(&out, "%s  %s since %s\n", look.Paint.Bold(node.GetId()),
		look.StateStyle(node.GetState())(word.Of(node.GetState())), word.Time(node.GetStateChangeTime()))
	for _, sentence := range nodeSentences(node, settings) {
		out.WriteString(look.Paint.Warn(sentence) + "\n")
	}

	for _, f := range slice.Filter(s.GetFindings(), isFault) {
		if slices.Contains(f.GetSubject().GetNodes(), node.GetId()) {
			out.WriteString(look.forText().finding(f))
		}
	}
	serviceReports(&out, look, node)
	nodeHealth(&out, look, node, answer.GetHealth())
	section(&out, daemonTable(look, node))
	section(&out, certificateTable(look, node.GetDaemons()...))
	section(&out, backoffTable(look, node))
	if look.inPipe() {
		section(&out, settingsTable(look, node, settings))
	}
	section(&out, nodeFacts(look, node, settings))
	return look.Wrapped(out.String())
}

// settingsTable returns the settings of a node, with a column for each source.
func settingsTable(look Look, node *v1.Node, settings *v1.NodeSettings) *table.Table {
	t, claims := look.table("", "IN USE", "AGENT SAYS", "OPERATOR SAYS"), node.GetClaims()
	t.Row("region", word.Or(node.GetRegion()), word.Or(claims.GetRegion()), optional(settings.Region))
	t.Row("zone", word.Or(node.GetZone()), word.Or(claims.GetZone()), optional(settings.Zone))
	t.Row("capacity", node.GetCapacity(), word.Or(reasons.NumberOrEmpty(claims.GetCapacity())), optional(settings.Capacity))
	t.Row("labels", labels(node.GetLabels()), labels(claims.GetLabels()), labels(settings.GetLabels()))
	return t
}

// addSettings adds the content of settingsTable to a table with two columns.
func addSettings(t *table.Table, node *v1.Node, settings *v1.NodeSettings) {
	claims := node.GetClaims()
	t.Row("region", setting(node.GetRegion(), claims.GetRegion(), settings.Region != nil))
	t.Row("zone", setting(node.GetZone(), claims.GetZone(), settings.Zone != nil))
	t.Row("capacity", setting(reasons.Number(node.GetCapacity()), reasons.NumberOrEmpty(claims.GetCapacity()), settings.Capacity != nil))
	t.Row("labels", labels(node.GetLabels()))
	if len(settings.GetLabels()) > 0 {
		t.Row("  by an operator", labels(settings.GetLabels()))
		t.Row("  by its agent", labels(claims.GetLabels()))
	}
}

// nodeFacts returns the facts about a node and its agent, without a header.
func nodeFacts(look Look, n *v1.Node, settings *v1.NodeSettings) *table.Table {
	t := look.table("", "")
	if !look.inPipe() {
		addSettings(t, n, settings)
	}
	for _, text := range drivers(n) {
		t.Row("driver", text)
	}
	t.Row("instance", word.Or(n.GetInstance()))
	t.Row("agent", word.Or(n.GetAgentVersion()))
	if node.AgentLags(n) {
		t.Row("last change", "its agent has not applied it yet")
	}
	if members := n.GetHostMembers(); len(members) > 0 {
		t.Row("member on its host", word.List(members))
	}
	if groups := int(n.GetUserGroups()); usergroup.On(node.Users(n).GetGrouping()) {
		t.Row("users", fmt.Sprintf("%d %% of store %s (%d of %d groups)", usergroup.Percent(groups), node.Users(n).GetStore(), groups, usergroup.Count))
	}
	if s := node.Sender(n); s != nil {
		t.Row("would send", sending(s))
	}
	if start := node.StartDuration(node.SlowestStart(n)); start > 0 {
		t.Row("a start takes", reasons.Duration(start))
	}
	t.Row("registered", word.Time(n.GetRegisterTime()))
	return t
}

// setting returns a value that is in force. If an operator has set it, the agent's value follows.
func setting(inForce, claimed string, isOverridden bool) string {
	if !isOverridden {
		return word.Or(inForce)
	}
	return fmt.Sprintf("%s (set by an operator; its agent says %s)", word.Or(inForce), cmp.Or(claimed, "nothing"))
}

// nodeSentences returns the special conditions of a node as sentences.
func nodeSentences(host *v1.Node, settings *v1.NodeSettings) (all []string) {
	say := func(format string, a ...any) { all = append(all, fmt.Sprintf(format, a...)) }
	if drain := settings.GetDrain(); drain != nil {
		state, until := "draining", ""
		if node.Drained(host) {
			state = "drained"
		}
		if drain.GetDeadlineTime() != nil {
			until = ", to be empty by " + word.Time(drain.GetDeadlineTime())
		}
		say("%s since %s%s (%s)", state, word.Time(drain.GetCreateTime()), until, word.By(drain.GetActor(), reasons.Text(drain.GetReason())))
	}
	if settings.GetCordoned() {
		if why := reasons.Text(settings.GetCordonReason()); why != "" {
			say("cordoned: gets no new services (%s)", why)
		} else {
			say("cordoned: gets no new services")
		}
	}
	if host.GetState() == v1.NodeState_NODE_STATE_SUSPECT || host.GetState() == v1.NodeState_NODE_STATE_DOWN {
		say("its agent does not report, and `roster status` says why; its version and REPORTS are from its last report")
	}
	if host.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE {
		say("observes: its agent only reports; to let Roster manage it, run `roster node activate %s`", host.GetId())
	}
	if host.GetHostFreeze() != "" {
		say("frozen: its agent may not start or stop services: %s", host.GetHostFreeze())
	}
	if host.GetAhead() != nil {
		say("ahead: its agent has newer orders than the cluster, and ignores the cluster; to end that, run `roster node adopt %s`", host.GetId())
	}
	if host.GetUnconfirmed() {
		say("unconfirmed: its agent has not reported since the restore, and gets no changes until it does")
	}
	for _, n := range node.Notices(host) {
		say("%s", reasons.Text(n.Reason()))
	}
	faults := slice.Map(node.Sender(host).GetFaults(), func(f *v1.SenderFault) *v1.Reason { return reasons.OfSenderFault(f, host.GetId()) })
	all = append(all, reasons.Texts(slices.Concat(health.CertificateProblems(host), faults, health.Queues(host, time.Now())))...)
	if node.RunningQueueMove(host) != nil {
		all = append(all, QueueMoveLines(host)...)
	}
	if host.GetFlaps() > 1 {
		say("came back %d times lately, last at %s", host.GetFlaps(), word.Time(host.GetReturnTime()))
	}
	return all
}

// backoffTable returns the services that failed on a node.
func backoffTable(look Look, node *v1.Node) *table.Table {
	t := look.table("FAILED HERE", ">TIMES", "LAST", "WHAT WAS SEEN")
	for _, backoff := range node.GetBackoffs() {
		t.Row(table.Paint(look.Paint.Bad, backoff.GetService()), backoff.GetFailures(), word.Time(backoff.GetLastFailureTime()), reasons.Text(backoff.GetReason()))
	}
	return t
}

// optional returns a value, or "-" if there is none.
func optional[T any](value *T) string {
	if value == nil {
		return word.None
	}
	return fmt.Sprint(*value)
}

func labels(all map[string]string) string {
	parts := slice.Map(slices.Sorted(maps.Keys(all)), func(key string) string { return key + "=" + all[key] })
	return word.Or(strings.Join(parts, " "))
}
