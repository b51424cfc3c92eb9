package health

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/node"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Queues says what waits in the queues of a node. If now is zero, the reasons have no age.
func Queues(n *v1.Node, now time.Time) (all []*v1.Reason) {
	for _, d := range n.GetDaemons() {
		q, args := d.GetQueue(), []string{"node", n.GetId(), "daemon", d.GetName()}
		if q.GetListError() != "" {
			all = append(all, reasons.With(reasons.New(reasons.QueueNotListed, args...), reasons.QuoteAgent(q.GetListError(), q.GetListDiagnosis())))
		}
		if q.GetFlushError() != "" {
			all = append(all, reasons.With(reasons.New(reasons.QueueNotFlushed, args...), reasons.QuoteAgent(q.GetFlushError(), q.GetFlushDiagnosis())))
		}
		if q.GetMessages() > 0 {
			all = append(all, queueLeft(q, now, args))
		}
		all = append(all, QueueStays(n, q.GetUnconfirmed())...)
	}
	return all
}

// GrowingQueues names the queues of a node whose deferred messages keep growing, with their main error.
func GrowingQueues(n *v1.Node) (all []*v1.Reason) {
	for _, d := range n.GetDaemons() {
		if q := d.GetQueue(); q.GetGrows() {
			r := reasons.New(reasons.QueueGrows, "node", n.GetId(), "daemon", d.GetName(), "deferred", reasons.Number(q.GetDeferred()))
			destinations := queueLeft(q, time.Time{}, nil).GetDetails()
			all = append(all, reasons.With(r, destinations[:min(1, len(destinations))]...))
		}
	}
	return all
}

// QueueStays says why messages cannot move from a node.
func QueueStays(n *v1.Node, stays []*v1.QueueStay) (all []*v1.Reason) {
	for _, s := range stays {
		why := reasons.New(reasons.QueueStays, "node", n.GetId(), "why", s.GetCause(), "detail", s.GetDetail(),
			"messages", reasons.Number(s.GetMessages()), "ids", reasons.List(s.GetIds()))
		if s.GetAllowable() {
			why.Args["allowable"] = reasons.Flag(true)
		}
		all = append(all, why)
	}
	return all
}

// AwaitedQueues says what a drain of a node waits for in its queues, and names the command that
// moves them. Of a queue that a maintenance keeps, it gives only the length.
func AwaitedQueues(n *v1.Node, now time.Time) []*v1.Reason {
	isAwaited := func(r *v1.ServiceReport) bool { return r.GetQueuedMessages() > 0 && !r.GetQueueKept() }
	kept := slices.ContainsFunc(n.GetReports(), (*v1.ServiceReport).GetQueueKept) && !slices.ContainsFunc(n.GetReports(), isAwaited)
	if messages := node.QueuedArg(node.Ending(n)); kept && messages != "" {
		return append(UnconfirmedMessages(n), reasons.New(reasons.QueueKept, "node", n.GetId(), "messages", messages))
	}
	if node.Ending(n).Queued == 0 {
		return nil
	}
	return append(Queues(n, now), mayMove(n)...)
}

// QueueFixes names the commands that move the queues for which a drain of a node waits.
func QueueFixes(n *v1.Node) []*v1.Reason { return append(UnconfirmedMessages(n), mayMove(n)...) }

// UnconfirmedMessages says which messages of a node another node may have.
func UnconfirmedMessages(n *v1.Node) (all []*v1.Reason) {
	for _, d := range n.GetDaemons() {
		all = append(all, QueueStays(n, d.GetQueue().GetUnconfirmed())...)
	}
	return all
}

// mayMove advises a move to any node, unless each message that is left needs its earlier target.
func mayMove(n *v1.Node) []*v1.Reason {
	unconfirmed := uint32(0)
	for _, d := range n.GetDaemons() {
		for _, s := range d.GetQueue().GetUnconfirmed() {
			unconfirmed += s.GetMessages()
		}
	}
	able := node.Live(n) && node.RunningQueueMove(n) == nil && slices.ContainsFunc(n.GetDaemons(), (*v1.DaemonReport).GetMovesQueue)
	if !able || node.Ending(n).Queued <= unconfirmed {
		return nil
	}
	return []*v1.Reason{reasons.New(reasons.QueueMayMove, "node", n.GetId())}
}

func queueLeft(q *v1.QueueSummary, now time.Time, args []string) *v1.Reason {
	if oldest := q.GetOldestTime(); oldest != nil {
		if args = append(args, "since", reasons.Time(oldest.AsTime())); now.After(oldest.AsTime()) {
			args = append(args, "age", duration.Seconds(now.Sub(oldest.AsTime())))
		}
	}
	r := reasons.New(reasons.QueueLeft, append(args, "messages", reasons.Number(q.GetMessages()), "partial", reasons.Flag(q.GetPartial()),
		"deferred", reasons.NumberOrEmpty(q.GetDeferred()), "held", reasons.NumberOrEmpty(q.GetHeld()))...)
	for _, to := range q.GetDestinations() {
		reasons.With(r, reasons.With(reasons.New(reasons.QueueDestination, "domain", cmp.Or(to.GetDomain(), "this host"), "messages", reasons.Number(to.GetMessages())),
			reasons.Quote(to.GetLastError())))
	}
	return r
}
