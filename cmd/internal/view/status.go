package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// Status returns the cluster's state, its findings and its services. It leaves out the findings that
// do not fit on the screen. With all, it has every finding, and the tables of nodes and members.
func Status(look Look, s *v1.Status, all bool) string {
	look = look.forText()
	var head, rest strings.Builder
	look.flow(&head, "", headline(look, s, Modes(s)), " · ")
	section(&rest, statusServices(look, s))
	rest.WriteString("\n")
	if line := RolloutLine(look, s.GetRollout()); line != "" && !s.GetSettled() && s.GetRollout().GetPause() == nil {
		look.text(&rest, look.Paint.Dim("Rollout: "), line)
	}
	// A node that is already lost cannot be lost again, so a failure could make this line look better.
	if line := survival(look, s); line != "" && s.GetState() == v1.StatusState_STATUS_STATE_OK {
		fmt.Fprintf(&rest, "%s %s\n", look.Paint.Dim("Survives the loss of:"), line)
	}
	spares(&rest, look, s.GetSpares(), all)
	balancers(&rest, look, s.GetBalancers())
	lastDeliveries(&rest, look, s)
	checklist := openItemsLine(look, s)
	if !all {
		last := hostCounts(s) + ": `roster status --all`\n"
		room := cmp.Or(look.Lines, usualLines) - 1 - look.height(head.String()+rest.String()+last)
		findings := Findings(look, s, room)
		if look.height(findings+checklist) > max(room, 0) && findings != "" { // a fault matters more
			checklist = ""
		}
		return head.String() + findings + rest.String() + checklist + last
	}
	rest.WriteString(checklist)
	fmt.Fprintln(&rest, hostCounts(s))
	statusNodes(&rest, look, s)
	statusEndpoints(&rest, s)
	section(&rest, statusMembers(look, s))
	return head.String() + strings.Join(slice.Map(s.GetFindings(), look.finding), "") + rest.String()
}

// usualLines is the height that a status in a file or a pipe keeps to.
const usualLines = 25

func hostCounts(s *v1.Status) string {
	up := slice.Filter(s.GetNodes(), func(n *v1.NodeStatus) bool { return n.GetState() == v1.NodeState_NODE_STATE_UP })
	isUnknown := func(m *v1.StatusMember) bool { return m.GetState() == v1.MemberState_MEMBER_STATE_UNSPECIFIED }
	if s.GetStale() && slices.ContainsFunc(s.GetMembers(), isUnknown) {
		return fmt.Sprintf("%d of %s were up; the members were not asked", len(up), english.Count(len(s.GetNodes()), "node"))
	}
	heard := slice.Filter(s.GetMembers(), func(m *v1.StatusMember) bool { return m.GetState() != v1.MemberState_MEMBER_STATE_SILENT })
	return fmt.Sprintf("%d of %s and %d of %s are up", len(up), english.Count(len(s.GetNodes()), "node"), len(heard), english.Count(len(s.GetMembers()), "member"))
}

// Headline returns a status in one line.
func Headline(look Look, s *v1.Status) string {
	return strings.Join(headline(look, s, Restraints(s)), " · ")
}

func headline(look Look, s *v1.Status, remarks []string) []string {
	parts := []string{look.Paint.Bold(look.StateStyle(s.GetState())(explain.Headline(s)))}
	parts = append(parts, slice.Map(remarks, look.Paint.Warn)...)
	if topology := s.GetTopology(); topology != nil {
		parts = append(parts, topologyTitle(topology), Pending(look, s))
	} else {
		parts = append(parts, "no topology yet")
	}
	if s.GetCluster() != "" {
		parts = append(parts, "cluster "+s.GetCluster())
	}
	if s.GetStale() {
		parts = append(parts, look.Paint.Warn(Staleness(s)))
	}
	return parts
}

// Pending says whether Roster still makes a change, or waits for one. JSON has the opposite as `settled`.
func Pending(look Look, s *v1.Status) string {
	if s.GetSettled() {
		return "no changes pending"
	}
	return look.Paint.Warn("changes pending")
}

// Staleness says whose state a stale status shows, and how old that is.
func Staleness(s *v1.Status) string {
	when := "last"
	if s.GetAge() != nil {
		when = duration.Seconds(s.GetAge().AsDuration()) + " ago"
	}
	return "stale: what " + word.Or(memberName(s.GetMembers(), cmp.Or(s.GetPassedOnTo(), s.GetAnsweredBy()))) + " knew " + when
}

// topologyTitle returns the name of a topology and its revision, and its model
// if that differs from the name.
func topologyTitle(t *v1.StatusTopology) string {
	title := fmt.Sprintf("topology %s, revision %d", t.GetName(), t.GetRevision())
	if model := t.GetModel(); model != "" && model != t.GetName() {
		title += ", model " + model
	}
	return title
}

func statusServices(look Look, s *v1.Status) *table.Table {
	t := look.table("SERVICE", ">READY", ">FLOOR", ">WANTED", "READY NODES")
	for _, name := range slices.Sorted(maps.Keys(s.GetServices())) {
		service := s.GetServices()[name]
		floor := fmt.Sprint(service.GetFloor())
		if service.GetFloorInForce() != service.GetFloor() {
			floor = fmt.Sprintf("%d (now %d)", service.GetFloor(), service.GetFloorInForce())
		}
		if service.GetReady() == service.GetFloorInForce() && service.GetReady() < max(Wanted(service), service.GetWanted()) {
			floor += ", next loss breaks it"
		}
		style := look.ReadyStyle(service)
		t.Row(name, table.Paint(style, service.GetReady()), table.Paint(style, floor), Wanted(service), ids(service.GetNodes()))
	}
	return t
}

// Wanted returns how many nodes the pools of a service want. The status of a past moment only says how many had it.
func Wanted(s *v1.ServiceStatus) uint32 {
	if s != nil && s.Slots != nil {
		return s.GetSlots()
	}
	return s.GetWanted() - min(s.GetWanted(), uint32(len(s.GetStandIns())))
}

// ids returns a list of ids. It shortens a long list.
func ids(all []string) string {
	const most = 5
	all = slices.SortedFunc(slices.Values(all), placement.Compare)
	if len(all) <= most {
		return word.Or(strings.Join(all, " "))
	}
	return fmt.Sprintf("%s … %d more", strings.Join(all[:most], " "), len(all)-most)
}

// statusNodes writes the table of nodes. Those that need attention come first.
func statusNodes(out *strings.Builder, look Look, s *v1.Status) {
	t := look.table("NODE", "REGION", "ZONE", "STATE", "VERSION", "POOLS", "SERVICES")
	for _, node := range slices.Concat(ByAttention(s)) {
		t.Row(node.GetId(), word.Or(node.GetRegion()), word.Or(node.GetZone()),
			NodeState(look, node), word.Or(node.GetAgentVersion()), word.List(node.GetPools()), nodeServices(node))
	}
	section(out, t.DropIfSame("VERSION"))
}

// NodeState returns a node's state with its special conditions.
func NodeState(look Look, node *v1.NodeStatus) table.Styled {
	return nodeState(look, node.GetState(), statusNotes(node))
}

func nodeState(look Look, state v1.NodeState, notes []string) table.Styled {
	style := look.StateStyle(state)
	if state == v1.NodeState_NODE_STATE_UP && len(notes) > 0 {
		style = look.Paint.Warn
	}
	return table.Paint(style, strings.Join(append([]string{word.Of(state)}, notes...), ", "))
}

// statusNotes returns the special conditions of a node, one word each.
func statusNotes(node *v1.NodeStatus) (notes []string) {
	notes = conditions(node.GetDrained(), node.GetBeingDrained(), node.GetCordoned(), node.GetMode())
	if node.GetPlannedOutage() {
		notes = append(notes, "planned")
	}
	if node.GetFrozen() {
		notes = append(notes, "frozen")
	}
	return notes
}

func conditions(drained, draining, cordoned bool, mode v1.AgentMode) (notes []string) {
	switch {
	case drained:
		notes = append(notes, "drained")
	case draining:
		notes = append(notes, "draining")
	case cordoned:
		notes = append(notes, "cordoned")
	}
	if mode == v1.AgentMode_AGENT_MODE_OBSERVE {
		notes = append(notes, "observes")
	}
	return notes
}

// ServiceState returns the state of a service on a node, such as "sick". It is "" if the status names no fault.
func ServiceState(node *v1.NodeStatus, service string) string {
	if h := slice.Find(node.GetHealth(), (*v1.ServiceHealth).GetService, service); h != nil {
		return health.WordOf(h)
	}
	return ""
}

func nodeServices(node *v1.NodeStatus) string {
	var services namesByText
	for _, service := range node.GetServices() {
		var notes []string
		if slices.Contains(node.GetStandIns(), service) {
			notes = append(notes, "stand-in")
		}
		if state := ServiceState(node, service); state != "" && node.GetState() == v1.NodeState_NODE_STATE_UP {
			notes = append(notes, state)
		}
		services.add(strings.Join(notes, ", "), service)
	}
	for _, service := range node.GetDraining() {
		services.add("draining", service)
	}
	return services.line()
}

// statusEndpoints names no state for the others, since their count mixes starts with faults. The table of nodes has it.
func statusEndpoints(out *strings.Builder, s *v1.Status) {
	e := s.GetEndpoints()
	total := e.GetReady() + e.GetNotReady() + e.GetDraining() + e.GetUnknown()
	if total > 0 {
		fmt.Fprintf(out, "\nReady endpoints: %d of %d\n", e.GetReady(), total)
	}
}

func statusMembers(look Look, s *v1.Status) *table.Table {
	t := look.table("MEMBER", "ID", "ADDRESS", "VERSION", "ROLE")
	for _, member := range ByName(s.GetMembers()) {
		t.Row(word.Or(member.GetName()), member.GetId(), member.GetAddress(), word.Or(member.GetVersion()), memberRole(look, member, s.GetMembers()))
	}
	return t.DropIfSame("VERSION")
}

// PastStatus returns the services and nodes of a moment, and the last change before it.
func PastStatus(look Look, past *v1.GetPastStatusResponse) string {
	var out strings.Builder
	s := past.GetStatus()
	parts := []string{look.Paint.Bold(word.Time(s.GetTime()))}
	if s.GetTopology() != nil {
		parts = append(parts, topologyTitle(s.GetTopology()))
	}
	fmt.Fprintln(&out, strings.Join(parts, " · "))
	section(&out, statusServices(look, s))
	statusNodes(&out, look, s)
	if changes := past.GetChanges(); len(changes) > 0 {
		fmt.Fprintln(&out, "\nThe last change:")
		out.WriteString(EventLines(look, changes))
	}
	return out.String()
}
