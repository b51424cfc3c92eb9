package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const unknown = "unknown"

// daemonTable returns the versions of a node's daemons.
func daemonTable(look Look, node *v1.Node) *table.Table {
	t := look.table("DAEMON", "RUNS", "ON DISK", "DETAIL")
	for _, d := range node.GetDaemons() {
		runs, notes := word.None, []string{d.GetVersionError()}
		if d.GetRunning() {
			runs = cmp.Or(d.GetVersion(), unknown)
		}
		if d.GetProgramChanged() {
			notes = append(notes, "needs a restart: its program on disk is newer")
		}
		if d.GetChangedConfig() != "" {
			notes = append(notes, "needs a reload or a restart: "+d.GetChangedConfig()+" is newer")
		}
		if use := d.GetStoreUse(); use != nil && !use.GetAdmitted() {
			notes = append(notes, "must not start: another series uses its store")
		}
		t.Row(d.GetName(), runs, cmp.Or(d.GetDiskVersion(), unknown), strings.Join(slices.DeleteFunc(notes, func(s string) bool { return s == "" }), "; "))
	}
	return t
}

// Queues returns a table with each queue that is on the disk of a node, and below it the main
// destinations of each.
func Queues(look Look, nodes []*v1.Node) string {
	t := look.table("NODE", "DAEMON", ">MESSAGES", ">DEFERRED", ">HELD", ">OLDEST", "DETAIL")
	destinations := look.table("NODE", "DESTINATION", ">MESSAGES", "LAST ERROR")
	for _, n := range slices.SortedStableFunc(slices.Values(nodes), byID) {
		for _, daemon := range QueueDaemons(n) {
			q := node.Daemon(n, daemon).GetQueue()
			t.Row(append([]any{n.GetId(), daemon}, append(queueCounts(n, daemon), queueDetail(n, daemon))...)...)
			for _, to := range q.GetDestinations() {
				destinations.Row(n.GetId(), word.Or(to.GetDomain()), to.GetMessages(), word.Or(to.GetLastError()))
			}
		}
	}
	var out strings.Builder
	out.WriteString(orNone(t, "No node has a queue on its own disk."))
	section(&out, destinations)
	return out.String()
}

// QueueDaemons returns the daemons of a node that have a queue on its disk.
func QueueDaemons(node *v1.Node) (names []string) {
	for _, c := range node.GetClaims().GetServices() {
		if c.GetLocalQueue() && !slices.Contains(names, c.GetDaemon()) {
			names = append(names, c.GetDaemon())
		}
	}
	return names
}

// queueCounts returns the cells for all, deferred and held messages, and for the oldest one's age.
func queueCounts(n *v1.Node, daemon string) []any {
	if q := node.Daemon(n, daemon).GetQueue(); q.GetMessages() > 0 {
		all, age := fmt.Sprint(q.GetMessages()), word.None
		if q.GetPartial() {
			all += "+"
		}
		if q.GetOldestTime() != nil {
			age = duration.Seconds(max(0, time.Since(q.GetOldestTime().AsTime())))
		}
		return []any{all, q.GetDeferred(), q.GetHeld(), age}
	}
	all := unknown
	for _, r := range node.QueueReports(n, daemon) {
		if r.QueuedMessages != nil {
			all = fmt.Sprint(r.GetQueuedMessages())
		}
	}
	return []any{all, word.None, word.None, word.None}
}

func queueDetail(n *v1.Node, daemon string) string {
	q := node.Daemon(n, daemon).GetQueue()
	if !node.Live(n) {
		return "the node is down; this is its last report"
	}
	detail := cmp.Or(q.GetListError(), q.GetFlushError())
	m := n.GetQueueMove()
	leftMail := q != nil && m.GetProgress().GetState() == v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED
	if m.GetDaemon() == daemon && (node.RunningQueueMove(n) != nil || leftMail) {
		detail = QueueMove(n)
	}
	all := append([]string{detail}, reasons.Texts(health.QueueStays(n, q.GetUnconfirmed()))...)
	return strings.TrimPrefix(strings.Join(all, "; "), "; ")
}

// QueueMoveLines says how far the last move of a node's queue is, and which messages stay.
func QueueMoveLines(node *v1.Node) []string {
	move := node.GetQueueMove()
	stays := reasons.Texts(health.QueueStays(node, move.GetProgress().GetStays()))
	return append([]string{QueueMove(node)}, stays...)
}

// QueueMove says how far the last move of a node's queue is.
func QueueMove(n *v1.Node) string {
	m := n.GetQueueMove()
	p, why := m.GetProgress(), ""
	if failure := node.QueueMoveFailure(n); failure != nil {
		why = ": " + reasons.Text(failure)
	}
	switch p.GetState() {
	case v1.QueueMoveState_QUEUE_MOVE_STATE_DONE:
		return fmt.Sprintf("%s moved to %s", english.Count(p.GetTotal(), "message"), m.GetTo())
	case v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED:
		return fmt.Sprintf("the move to %s failed with %s left%s", m.GetTo(), english.Count(p.GetLeft(), "message"), why)
	case v1.QueueMoveState_QUEUE_MOVE_STATE_CANCELLED:
		return fmt.Sprintf("the move to %s was cancelled", m.GetTo())
	}
	if !node.Live(n) {
		return "the move to " + m.GetTo() + " waits for the node's agent, which is down"
	}
	if p.GetTotal() == 0 {
		return "the move to " + m.GetTo() + " begins" + why
	}
	return fmt.Sprintf("%d of %s moved to %s%s", p.GetTotal()-min(p.GetLeft(), p.GetTotal()), english.Count(p.GetTotal(), "message"), m.GetTo(), why)
}
