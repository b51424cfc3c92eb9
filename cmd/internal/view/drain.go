package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/word"
	"roster/fsm/effect"
	"roster/fsm/freeze"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Left returns one sentence for each thing that is left on a draining node,
// with the reason. If s is nil, the reasons do not include floors and freezes.
func Left(n *v1.Node, s *v1.Status) (left []string) {
	down := n.GetState() == v1.NodeState_NODE_STATE_DOWN
	if down {
		left = append(left, n.GetId()+" is down, and the drain waits for its agent")
	}
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_DRAINING {
			left = append(left, beforeDrain(n, a.GetService())+": "+drainDelayReason(n, a.GetService(), s))
		} else if !down { // otherwise its counts are old
			left = append(left, a.GetService()+" drains"+draining(n, a))
		}
	}
	for _, r := range n.GetReports() {
		if node.Assignment(n, r.GetService()) == nil && Runs(r) {
			left = append(left, r.GetService()+" stops")
		}
	}
	if len(n.GetAssignments()) == 0 {
		if !down && health.HasStalwart(n) && slices.ContainsFunc(n.GetReports(), Runs) {
			left = append(left, "Stalwart first finishes its deliveries and tasks")
		}
		if why := node.Ending(n).Reason(n.GetId()); why != nil {
			left = append(left, reasons.Text(why))
		}
	}
	return append(left, reasons.Texts(health.AwaitedQueues(n, time.Time{}))...) // an age would change the line all the time
}

// beforeDrain says what a service does whose drain has not begun.
func beforeDrain(n *v1.Node, service string) string {
	if r := node.Report(n, service); r != nil && !node.StillRuns(n, service) {
		return service + " does not drain yet (" + reported(r) + ")"
	}
	return service + " still serves"
}

// Runs reports whether a service still runs.
func Runs(r *v1.ServiceReport) bool {
	switch r.GetState() {
	case v1.ServiceState_SERVICE_STATE_STARTING, v1.ServiceState_SERVICE_STATE_SERVING,
		v1.ServiceState_SERVICE_STATE_DRAINING, v1.ServiceState_SERVICE_STATE_DRAINED:
		return true
	default:
		return false
	}
}

// draining returns the progress of a drain.
func draining(host *v1.Node, a *v1.Assignment) string {
	r, noun := node.Report(host, a.GetService()), "session"
	if node.Claim(host, a.GetService()).GetTask() {
		noun = "job"
	}
	var left []string
	if n := r.GetSessions(); n > 0 {
		left = append(left, english.Count(n, noun))
	}
	if n := r.GetQueuedMessages(); n > 0 && noun != "job" {
		left = append(left, english.Count(n, "queued message"))
	}
	text := ""
	if len(left) > 0 {
		text = ": " + strings.Join(left, ", ")
	}
	uncounted := len(left) > 0 && r.Sessions == nil && len(node.Claim(host, a.GetService()).GetEndpoints()) > 0
	onlyMail := r.GetSessions() == 0 && len(left) > 0 && !uncounted // the timeout does not end the wait for a queue
	hasEnd := a.GetDrainTimeout() != nil && a.GetChangeTime() != nil && a.GetAwaitedZone() == 0
	if hasEnd && !onlyMail {
		ends := effect.DrainEnds(host, a)
		text += "; its " + noun + "s end by " + word.Clock(timestamppb.New(ends)) + " UTC"
	}
	return text
}

// drainDelayReason returns the most important reason why a service does not drain yet.
func drainDelayReason(n *v1.Node, service string, s *v1.Status) string {
	if n.GetHostFreeze() != "" {
		return "its agent may not start or stop services (" + n.GetHostFreeze() + ")"
	}
	if n.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE {
		return "its agent only observes"
	}
	for _, f := range s.GetFreezes() {
		if freeze.Covers(f.GetScope(), n, &v1.Move{Service: service}) {
			return reasons.Text(freeze.Reason(f))
		}
	}
	if node.Claim(n, service).GetNeverStop() {
		return "its host's configuration says that it is never stopped"
	}
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
		return "only its agent can stop it"
	}
	if n.GetState() == v1.NodeState_NODE_STATE_SUSPECT {
		return "its agent does not report; `roster status` says why"
	}
	row := s.GetServices()[service]
	if row != nil && slices.Contains(row.GetNodes(), n.GetId()) && row.GetReady() <= row.GetFloorInForce() {
		return fmt.Sprintf("%s ready, and its floor is %d: another node must be ready first", english.Count(row.GetReady(), "node"), row.GetFloorInForce())
	}
	for _, why := range slices.Concat(s.GetRollout().GetWaiting(), s.GetSentences()) { // only an open rollout has the former
		if slices.Contains([]string{reasons.SickNodesNeedIt, reasons.LastNodeOfStore, reasons.LastNodeInDNS, reasons.OthersUnproven}, why.GetCode()) && why.GetArgs()["node"] == n.GetId() {
			return reasons.Text(why)
		}
	}
	if s.GetSafeMode() != nil {
		return "safe mode holds it; to go on, run `roster safe-mode exit --reason TEXT`"
	}
	return "it waits for its turn, or for its replacement"
}
