package status

import (
	"slices"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// This file keeps status true about the check of a node that has lost its services: whether it still fails, or
// passes again.

// sickDrainedNodes returns the drained nodes whose check fails. They get no clients, so status only warns.
func (t *sources) sickDrainedNodes() []*problem {
	isShown := func(n *v1.Node) bool {
		hasLoss := slices.ContainsFunc(t.losses, func(l *loss) bool { return l.has(n.GetId()) })
		e := maintenance.Find(t.s.GetMaintenance(), n.GetId())
		isWorkedOn := maintenance.Granted(e) && e.GetFailure() == nil
		return isDrained(n) && node.Live(n) && !hasLoss && !isWorkedOn && t.failedCheck(n) != nil
	}
	return some(slice.Filter(t.f.nodes, isShown), func(n *v1.Node) *problem {
		message := diagnosis.QuoteDetail(t.failedCheck(n))
		p := newProblem(problems.Warning, reasons.With(reasons.New(reasons.DrainedNodeSick, "nodes", n.GetId()), message))
		p.Alike, p.Priority = explain.Fault(n, diagnosis.Quoted(p.Cause)), early
		if t.in.Dev {
			p.Fix.Step = runDev("fix", []string{n.GetId()})
		}
		return p.Is(sickInDrain(n.GetId())...)
	})
}

// failedCheck returns a check that makes a service of the topology sick on a node, or nil.
func (t *sources) failedCheck(n *v1.Node) *v1.Signal {
	for _, r := range n.GetReports() {
		h := health.Of(n, r.GetService())
		if t.s.GetServices()[r.GetService()] != nil && h.Grade == health.Impaired && isCheck(h.Cause) {
			return health.Worst(n, r.GetService())
		}
	}
	return nil
}

func isCheck(signal string) bool { return signal == health.Works || signal == health.IdleCheck }

// afterRepair returns a stored failure as it is today. If its cause was a check that passes again, the copy says that
// in place of the old message. Otherwise afterRepair returns nil.
func (t *sources) afterRepair(failure *v1.Reason) *v1.Reason {
	for _, r := range explain.WithDetails(failure) {
		args := r.GetArgs()
		unreadyBySickness := explain.Is(r, reasons.ServiceNotReady) && args["sick"] != ""
		namesFailedCheck := isCheck(args["signal"]) && args["result"] == "false"
		wasSick := explain.Is(r, reasons.ServiceCheckFails) || unreadyBySickness || namesFailedCheck
		if !wasSick {
			continue
		}
		if n := t.in.State.Node(args["node"]); node.Live(n) && health.Of(n, args["service"]).CheckPasses {
			return reasons.With(bare(failure), reasons.New(reasons.CheckPassesAgain, "service", args["service"], "node", n.GetId()))
		}
	}
	return nil
}
