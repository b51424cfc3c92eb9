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
	"roster/fsm/record"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Left returns one sentence for each thing that is left on a draining node,
// with the reason. If s is nil, the reasons do not include floors and freezes.
func Left(node *v1.Node, s *v1.Status) (left []string) {
	down := node.GetState() == v1.NodeState_NODE_STATE_DOWN
	if down {
		left = append(left, node.GetId()+" is down, and the drain waits for its agent")
	}
	for _, a := range node.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_DRAINING {
			left = append(left, beforeDrain(node, a.GetService())+": "+drainDelayReason(node, a.GetService(), s))
		} else if !down { // otherwise its counts are old
			left = append(left, a.GetService()+" drains"+draining(node, a))
		}
	}
	for _, r := range node.GetReports() {
		if record.Assignment(node, r.GetService()) == nil && Runs(r) {
			left = append(left, r.GetService()+" stops")
		}
	}
	if len(node.GetAssignments()) == 0 {
		if !down && record.HasStalwart(node) && slices.ContainsFunc(node.GetReports(), Runs) {
			left = append(left, "Stalwart first finishes its deliveries and tasks")
		}
		if why := record.Ending(node).Reason(node.GetId()); why != nil {
			left = append(left, reasons.Text(why))
		}
	}
	return append(left, reasons.Texts(record.AwaitedQueues(node, time.Time{}))...) // an age would change the line all the time
}

// beforeDrain says what a service does whose drain has not begun.
func beforeDrain(node *v1.Node, service string) string {
	if r := record.Report(node, service); r != nil && !record.Runs(node, service) {
		return service + " is " + word.Of(r.GetState()) + ", and does not drain yet"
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
func draining(node *v1.Node, a *v1.Assignment) string {
	r, noun := record.Report(node, a.GetService()), "session"
	if record.Claim(node, a.GetService()).GetTask() {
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
	uncounted := len(left) > 0 && r.Sessions == nil && len(record.Claim(node, a.GetService()).GetEndpoints()) > 0
	onlyMail := r.GetSessions() == 0 && len(left) > 0 && !uncounted // the timeout does not end the wait for a queue
	if a.GetDrainTimeout() != nil && a.GetChangeTime() != nil && !onlyMail {
		ends := effect.DrainEnds(node, a)
		text += "; its " + noun + "s end by " + word.Clock(timestamppb.New(ends)) + " UTC"
	}
	return text
}

// drainDelayReason returns the most important reason why a service does not drain yet.
func drainDelayReason(node *v1.Node, service string, s *v1.Status) string {
	if node.GetHostFreeze() != "" {
		return "its host keeps the agent from acting (" + node.GetHostFreeze() + ")"
	}
	if node.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE {
		return "its agent observes and touches nothing"
	}
	for _, f := range s.GetFreezes() {
		if freeze.Covers(f.GetScope(), node, &v1.Move{Service: service}) {
			return reasons.Text(freeze.Reason(f))
		}
	}
	if record.Claim(node, service).GetNeverStop() {
		return "its host's configuration says that it is never stopped"
	}
	if node.GetState() == v1.NodeState_NODE_STATE_DOWN {
		return "only its agent can stop it"
	}
	row := s.GetServices()[service]
	if row != nil && slices.Contains(row.GetNodes(), node.GetId()) && row.GetReady() <= row.GetFloorInForce() {
		return fmt.Sprintf("%s ready, and its floor is %d: another node must be ready first", english.Count(row.GetReady(), "node"), row.GetFloorInForce())
	}
	for _, why := range slices.Concat(s.GetRollout().GetWaiting(), s.GetSentences()) { // only an open rollout has the former
		if slices.Contains([]string{reasons.SickNodesNeedIt, reasons.LastNodeOfStore, reasons.LastNodeInDNS, reasons.OthersUnproven}, why.GetCode()) && why.GetArgs()["node"] == node.GetId() {
			return reasons.Text(why)
		}
	}
	if s.GetSafeMode() != nil {
		return "safe mode holds it; to go on, run `roster safe-mode exit --reason TEXT`"
	}
	return "it waits for its turn, or for its replacement"
}
