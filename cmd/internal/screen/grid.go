package screen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/view"
	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mark is the state of one service on one node.
type mark int

const (
	nothing mark = iota
	serving
	starting
	draining
	sick
	down
	// standIn is a ready service on a stand-in, a node that replaces another
	// one for a while.
	standIn
)

func (m mark) draw(look view.Look) table.Styled {
	switch m {
	case serving:
		return table.Paint(look.Paint.Good, "●")
	case starting:
		return table.Paint(look.Paint.Warn, "◐")
	case draining:
		return table.Paint(look.Paint.Note, "◌")
	case sick:
		return table.Paint(look.Paint.Bad, "✗")
	case down:
		return table.Paint(look.Paint.Bad, "?")
	case standIn:
		return table.Paint(look.Paint.Good, "◆")
	}
	return table.Paint(look.Paint.Dim, "·")
}

// legend returns the explanation of the marks.
func legend(look view.Look) string {
	var parts []string
	names := map[mark]string{
		serving: reasons.WordReady, starting: "starting or stopped", standIn: "stand-in",
		draining: "draining", sick: reasons.WordSick, down: reasons.WordDown,
	}
	for _, m := range []mark{serving, starting, standIn, draining, sick, down} {
		parts = append(parts, m.draw(look).String()+" "+look.Paint.Dim(names[m]))
	}
	return " " + strings.Join(parts, "  ")
}

func markOf(ready view.Ready, node *v1.NodeStatus, service string) mark {
	wanted := slices.Contains(node.GetServices(), service)
	leaving := slices.Contains(node.GetDraining(), service)
	switch {
	case !wanted && !leaving:
		return nothing
	case ready[service][node.GetId()] && slices.Contains(node.GetStandIns(), service):
		return standIn
	case ready[service][node.GetId()]:
		return serving
	case node.GetState() == v1.NodeState_NODE_STATE_DOWN:
		return down
	case leaving:
		return draining
	case view.ServiceState(node, service) == reasons.WordSick:
		return sick
	}
	return starting
}

// gridFrame is the number of lines around the rows: the services, their counts, an empty line
// and the legend.
const gridFrame = 4

// gridRow is a line for one node, or for some nodes of a zone.
type gridRow struct {
	nodes []*v1.NodeStatus
	zone  bool
}

// grid returns a table of nodes and services with at most room lines. If there are too many
// nodes, those that need attention come first, and each zone has one line for its other
// nodes. If too many nodes need attention, there is only a line for each zone. On a narrow
// screen, the names of the services are cut.
func grid(s *v1.Status, look view.Look, room int) []string {
	switch {
	case s == nil:
		return nil
	case len(s.GetNodes()) == 0:
		return []string{"", "   " + look.Paint.Dim("No node has registered yet."), ""}
	}
	fit, more := max(room-gridFrame, 1), ""
	rows := nodeRows(s.GetNodes())
	if len(rows) > fit {
		rows = zoneRows(s.GetNodes())
		if unhealthy, healthy := view.ByAttention(s); len(unhealthy) <= fit {
			rows = append(nodeRows(unhealthy), zoneRows(healthy)...)
		}
	}
	if left := len(rows) - fit; left > 0 {
		rows, more = rows[:fit], "   "+look.Paint.Dim(english.Count(left, "more line")+": `roster node list`")
	}
	var text string
	for _, longest := range []int{20, 9, 5} {
		text = gridTable(s, look, rows, longest).String()
		if first, _, _ := strings.Cut(text, "\n"); table.Width(first) <= look.Width {
			break
		}
	}
	return append(strings.Split(text+more, "\n"), legend(look))
}

func nodeRows(nodes []*v1.NodeStatus) (rows []gridRow) {
	for _, node := range slices.SortedFunc(slices.Values(nodes), byPlace) {
		rows = append(rows, gridRow{nodes: []*v1.NodeStatus{node}})
	}
	return rows
}

func zoneRows(nodes []*v1.NodeStatus) (rows []gridRow) {
	for _, same := range view.GroupBy(slices.SortedFunc(slices.Values(nodes), byPlace), zoneOf) {
		rows = append(rows, gridRow{nodes: same, zone: true})
	}
	return rows
}

// gridTable returns the table of these rows. longest limits the names of the services.
func gridTable(s *v1.Status, look view.Look, rows []gridRow, longest int) *table.Table {
	columns, counts := []string{"", "", "", ""}, []any{"", "", table.Paint(look.Paint.Dim, "ready/floor"), ""}
	for _, name := range services(s) {
		service := s.GetServices()[name]
		columns = append(columns, table.Cut(name, longest))
		counts = append(counts, table.Paint(look.ReadyStyle(service), fmt.Sprintf("%d/%d", service.GetReady(), service.GetFloor())))
	}
	t := table.New(columns...)
	t.Head, t.Indent = look.Paint.Bold, " "
	t.Row(counts...)

	ready := view.ReadyNodes(s)
	var above *v1.NodeStatus
	for _, row := range rows {
		first := row.nodes[0]
		cells := []any{"", "", first.GetId(), view.NodeState(look, first)}
		if row.zone {
			cells[2], cells[3] = english.Count(len(row.nodes), "node"), nodesUp(look, row.nodes)
		}
		// A region or zone is written only once.
		if above == nil || above.GetRegion() != first.GetRegion() {
			cells[0] = table.Paint(look.Paint.Dim, first.GetRegion())
		}
		if above == nil || zoneOf(above) != zoneOf(first) {
			cells[1] = table.Paint(look.Paint.Dim, first.GetZone())
		}
		for _, service := range services(s) {
			if row.zone {
				cells = append(cells, share(look, ready, row.nodes, service))
			} else {
				cells = append(cells, markOf(ready, first, service).draw(look))
			}
		}
		t.Row(cells...)
		above = first
	}
	return t
}

func byPlace(a, b *v1.NodeStatus) int {
	return cmp.Or(cmp.Compare(a.GetRegion(), b.GetRegion()), cmp.Compare(a.GetZone(), b.GetZone()), placement.Compare(a.GetId(), b.GetId()))
}

func zoneOf(n *v1.NodeStatus) [2]string { return [2]string{n.GetRegion(), n.GetZone()} }

// nodesUp returns how many nodes are up, if not all are.
func nodesUp(look view.Look, nodes []*v1.NodeStatus) table.Styled {
	up := len(slice.Filter(nodes, func(n *v1.NodeStatus) bool { return n.GetState() == v1.NodeState_NODE_STATE_UP }))
	if up < len(nodes) {
		return table.Paint(look.Paint.Bad, fmt.Sprintf("%d up", up))
	}
	return table.Paint(look.Paint.Good, "up")
}

// share returns how many nodes are ready for a service, and how many should be.
func share(look view.Look, readyNodes view.Ready, nodes []*v1.NodeStatus, service string) table.Styled {
	ready, asked := 0, 0
	for _, node := range nodes {
		switch markOf(readyNodes, node, service) {
		case serving, standIn:
			ready++
			asked++
		case starting, sick, down:
			asked++
		}
	}
	switch {
	case asked == 0:
		return nothing.draw(look)
	case ready == asked:
		return table.Paint(look.Paint.Good, ready)
	}
	return table.Paint(look.Paint.Warn, fmt.Sprintf("%d/%d", ready, asked))
}
