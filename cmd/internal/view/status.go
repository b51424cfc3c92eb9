package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mostNodes is the largest number of nodes that status lists; `node list` has all.
const mostNodes = 40

// Status returns the cluster's state and problems, and then its services, nodes
// and members. On a terminal that has too few lines, it lists only the nodes that need
// attention.
func Status(look Look, s *v1.Status) string {
	var head strings.Builder
	head.WriteString(Headline(look, s) + "\n")
	look.sentences(&head, "", reasons.Texts(s.GetSentences()))
	if line := RolloutLine(look, s.GetRollout()); line != "" {
		fmt.Fprintf(&head, "%s %s\n", look.Paint.Dim("Rollout:"), line)
	}
	if line := survival(look, s); line != "" {
		fmt.Fprintf(&head, "%s %s\n", look.Paint.Dim("Survives the loss of:"), line)
	}
	section(&head, statusServices(look, s))

	var rest strings.Builder
	statusNodes(&rest, look, s, mostNodes)
	statusEndpoints(&rest, s)
	section(&rest, statusMembers(look, s))
	if room := look.Lines - 1 - look.height(head.String()); look.Lines > 0 && look.height(rest.String()) > room {
		rest.Reset()
		statusNodes(&rest, look, s, max(room-4, fewestNodes)) // 4: the header, the number of the others, and two empty lines
	}
	return head.String() + rest.String()
}

// fewestNodes is how many nodes that need attention are listed on the smallest terminal.
const fewestNodes = 3

// Headline returns the first line of status.
func Headline(look Look, s *v1.Status) string {
	parts := []string{look.Paint.Bold(look.StateStyle(s.GetState())(reasons.State(s.GetState())))}
	parts = append(parts, slice.Map(Restraints(s), look.Paint.Warn)...)
	if topology := s.GetTopology(); topology != nil {
		parts = append(parts, topologyTitle(topology))
		if s.GetSettled() {
			parts = append(parts, "settled")
		} else {
			parts = append(parts, look.Paint.Warn("not settled"))
		}
	} else {
		parts = append(parts, "no topology yet")
	}
	if s.GetCluster() != "" {
		parts = append(parts, "cluster "+s.GetCluster())
	}
	if s.GetStale() {
		parts = append(parts, look.Paint.Warn("stale: what "+word.Or(memberName(s.GetMembers(), s.GetAnsweredBy()))+" knew last"))
	}
	return strings.Join(parts, " · ")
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
	columns := []string{"SERVICE", ">READY", ">FLOOR", ">WANTED"}
	standIn := false
	for _, service := range s.GetServices() {
		standIn = standIn || len(service.GetStandIns()) > 0
	}
	if standIn {
		columns = append(columns, "STAND-INS")
	}
	t := look.table(append(columns, "READY NODES")...)
	for _, name := range slices.Sorted(maps.Keys(s.GetServices())) {
		service := s.GetServices()[name]
		floor := fmt.Sprint(service.GetFloor())
		if service.GetFloorInForce() != service.GetFloor() {
			floor = fmt.Sprintf("%d (now %d)", service.GetFloor(), service.GetFloorInForce())
		}
		if service.GetReady() == service.GetFloorInForce() && service.GetReady() < service.GetWanted() {
			floor += ", no spare" // the next loss breaks the floor
		}
		row := []any{name, table.Paint(look.ReadyStyle(service), service.GetReady()), table.Paint(look.ReadyStyle(service), floor), service.GetWanted()}
		if standIn {
			row = append(row, ids(service.GetStandIns()))
		}
		t.Row(append(row, ids(service.GetNodes()))...)
	}
	return t
}

// ids returns a list of ids. It shortens a long list.
func ids(all []string) string {
	const most = 12
	all = slices.SortedFunc(slices.Values(all), placement.Compare)
	if len(all) <= most {
		return word.Or(strings.Join(all, " "))
	}
	return fmt.Sprintf("%s … %d more", strings.Join(all[:most], " "), len(all)-most)
}

// statusNodes writes a table of at most this many nodes. If there are more, it has only
// those that need attention.
func statusNodes(out *strings.Builder, look Look, s *v1.Status, most int) {
	unhealthy, healthy := ByAttention(s)
	nodes := slices.Concat(unhealthy, healthy)
	if len(nodes) > most {
		nodes = unhealthy[:min(len(unhealthy), most)]
	}
	t := look.table("NODE", "REGION", "ZONE", "STATE", "VERSION", "POOLS", "SERVICES")
	for _, node := range nodes {
		t.Row(node.GetId(), word.Or(node.GetRegion()), word.Or(node.GetZone()),
			NodeState(look, node), word.Or(node.GetAgentVersion()), word.List(node.GetPools()), nodeServices(node))
	}
	section(out, t.DropIfSame("VERSION"))
	left, hiddenUnhealthy := len(s.GetNodes())-len(nodes), len(unhealthy)-len(nodes)
	switch {
	case left <= 0:
	case hiddenUnhealthy > 0:
		fmt.Fprintf(out, "\n%s, %d of them not well: `roster node list`\n", english.Count(left, "more node"), hiddenUnhealthy)
	default:
		fmt.Fprintf(out, "\n%s well: `roster node list`\n", english.Form(left, "1 more node is", fmt.Sprintf("%d more nodes are", left)))
	}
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

func nodeServices(node *v1.NodeStatus) string {
	var services []string
	for _, service := range node.GetServices() {
		if slices.Contains(node.GetStandIns(), service) {
			service += " (stand-in)"
		}
		services = append(services, service)
	}
	for _, draining := range node.GetDraining() {
		services = append(services, draining+" (draining)")
	}
	return word.List(services)
}

func statusEndpoints(out *strings.Builder, s *v1.Status) {
	e := s.GetEndpoints()
	total := e.GetReady() + e.GetNotReady() + e.GetDraining() + e.GetUnknown()
	if total == 0 {
		return
	}
	var parts []string
	for _, count := range []struct {
		n     uint32
		state string
	}{{e.GetReady(), "ready"}, {e.GetNotReady(), "not ready"}, {e.GetDraining(), "draining"}, {e.GetUnknown(), "unknown"}} {
		if count.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count.n, count.state))
		}
	}
	fmt.Fprintf(out, "\n%s: %s\n", english.Count(total, "endpoint"), strings.Join(parts, ", "))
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
	statusNodes(&out, look, s, len(s.GetNodes()))
	if changes := past.GetChanges(); len(changes) > 0 {
		fmt.Fprintln(&out, "\nThe last change:")
		out.WriteString(EventLines(look, changes))
	}
	return out.String()
}
