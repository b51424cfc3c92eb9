package virtual

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/maintenance"
	"roster/proto/enum"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// crew has the operators who run a maintenance. The world's mutex guards it.
type crew struct {
	// hangUp ends the script that asks for nodes. It is nil if none runs.
	hangUp context.CancelFunc
	// owner is the client of the user who started or last resumed the maintenance. began is its step.
	owner *client.Client
	began story.Step
	jobs  []*job
	// asked is when a script last asked for nodes.
	asked time.Time
	// failure is how the next command fails, or empty.
	failure string
}

// job is a command that runs on a host.
type job struct {
	node string
	// undo is true if it takes the work back.
	undo bool
	// until is when it ends.
	until time.Time
	// orphan is true if its script is gone, so that nobody reports its result.
	orphan, takenOver bool
	// off is true while its host has no power since its end.
	off bool
}

func (c *crew) worksOn(node string) (works, takenOver bool) {
	for _, j := range c.jobs {
		if j.node == node && time.Now().Before(j.until) {
			works, takenOver = true, takenOver || j.takenOver
		}
	}
	return works, takenOver
}

func (c *crew) leftOff(node string) bool {
	return slices.ContainsFunc(c.jobs, func(j *job) bool { return j.node == node && j.off })
}

func (c *crew) busy() bool {
	return slices.ContainsFunc(c.jobs, func(j *job) bool { return time.Now().Before(j.until) })
}

// endWork interrupts the commands on a node, or on all nodes if it is empty.
func (c *crew) endWork(node string) {
	for _, j := range c.jobs {
		if node == "" || j.node == node {
			j.until, j.orphan = time.Now(), true
		}
	}
}

func (c *crew) stopAsking() {
	if c.hangUp != nil {
		c.hangUp()
	}
	c.hangUp = nil
}

// leave ends the script and its commands.
func (c *crew) leave() {
	c.stopAsking()
	c.endWork("")
}

// granted reports whether work may have begun on a node that is still drained.
func granted(m *v1.Maintenance, n *v1.Node) bool {
	e := maintenance.Find(m, n.GetId())
	untouched := e.GetPhase() == maintenance.Draining && e.GetOutcome() == 0 && n.GetSettings().GetDrain().GetMaintenance() == m.GetId()
	// Before schema 3, nothing undrains a node whose drain has failed.
	return drainer(n) == judge.ByMaintenance && (!untouched || e.GetFailure() != nil && n.GetSettings().GetDrain().AllowStop == nil)
}

// mayCauseOutage reports whether the drain of a node may take the last node of a store. Before schema 3,
// a drain by hand cannot say whether the operator has accepted that.
func mayCauseOutage(n *v1.Node) bool {
	drain := n.GetSettings().GetDrain()
	return drain.GetAllowStop() || drainer(n) == judge.ByOperator && drain.AllowStop == nil
}

// outageAccepted reports whether the operator has accepted an outage for the users of a node, and a
// maintenance has it drained or waits until it is ready.
func outageAccepted(m *v1.Maintenance, n *v1.Node) bool {
	e := maintenance.Find(m, n.GetId())
	return mayCauseOutage(n) || e.GetAllowStop() && e.GetPhase() == maintenance.Baking
}

var works = map[string]v1.MaintenanceWork{
	"command": v1.MaintenanceWork_MAINTENANCE_WORK_COMMAND, "reboot": maintenance.Reboot, "restart": maintenance.Restart,
	"reboot-some": maintenance.Reboot, "allow-stop": maintenance.Command,
	"no-drain": maintenance.Command, "with-undo": maintenance.Command,
}

// drainsNothing reports whether a step orders a maintenance without drains.
func drainsNothing(s story.Step) bool { return s.How() == "no-drain" || s.How() == "with-undo" }

var queueChoices = map[string]v1.MaintenanceQueue{
	"wait": v1.MaintenanceQueue_MAINTENANCE_QUEUE_WAIT, "keep": maintenance.KeepQueue, "move": maintenance.MoveQueue,
}

// mayKeepMail reports whether the operator's order to keep the queues covers a node now. The operator
// gives that choice as the reason too, so this does not depend on the settings that Roster has stored.
func mayKeepMail(m *v1.Maintenance, node string) bool {
	e := maintenance.Find(m, node)
	hasTurn := e.GetPhase() >= maintenance.Draining && e.GetPhase() <= maintenance.Returning
	return m.GetReason().GetArgs()["text"] == "keep" && hasTurn && e.GetFailure() == nil
}

func (w *world) maintain(s story.Step) {
	api, settings := v1.NewMaintenanceServiceClient(w.api), &v1.MaintenanceSettings{
		Work: works[s.How()], MaxNodes: uint32(s.Options.Number("max")), BakeDuration: durationpb.New(s.Options.Duration("bake")),
		DrainTimeout: durationpb.New(s.Options.Duration("deadline")), ReturnTimeout: durationpb.New(90 * time.Second), AllowStop: s.How() == "allow-stop",
		Queue: queueChoices[s.Options["queue"]],
	}
	if drainsNothing(s) {
		settings.NoDrain, settings.Undo, settings.DrainTimeout = true, s.How() == "with-undo", nil
	}
	w.locked(func() {
		for _, id := range s.Targets {
			ordered := &w.host(id).ordered
			if bake := s.Options.Duration("bake"); !ordered.maintenance || bake < ordered.bake {
				ordered.bake = bake
			}
			if ordered.inPlace = drainsNothing(s); ordered.inPlace {
				continue // it allows no drain
			}
			ordered.maintenance, ordered.allowStop = true, ordered.allowStop || settings.GetAllowStop()
			ordered.limit(s.Options.Duration("deadline"))
		}
	})
	request := &v1.StartMaintenanceRequest{RequestId: w.api.RequestID(), Nodes: s.Targets, Settings: settings, Reason: s.Options["queue"]}
	started, ok := order(w, judge.Other, patience, api.StartMaintenance, request)
	if !ok {
		return
	}
	defer w.log.inEffect(s.Verb)()
	w.locked(func() { w.crew.began = s })
	w.runScript(w.api, started.GetRun())
	w.await(w.ctx, time.Minute, func() bool { return !maintenance.Active(w.state().Maintenance()) })
}

// runScript starts what `roster maintenance run` does: it asks for nodes, and works on them.
func (w *world) runScript(api *client.Client, run uint64) {
	ctx, hangUp := context.WithCancel(w.ctx)
	w.locked(func() {
		w.crew.stopAsking()
		w.crew.hangUp, w.crew.owner = hangUp, api
	})
	w.running.Go(func() {
		defer hangUp()
		var commands []chan struct{}
		begun := map[job]bool{}
		begin := func(ids []string, undo bool) {
			for _, id := range ids {
				if j := (job{node: id, undo: undo}); !begun[j] {
					done := make(chan struct{})
					begun[j], commands = true, append(commands, done)
					w.running.Go(func() { defer close(done); w.runCommand(ctx, api, run, &j) })
				}
			}
		}
		for ; ; pause.For(ctx, statusEvery) {
			w.locked(func() { w.crew.asked = time.Now() })
			next, err := call(ctx, insist, v1.NewMaintenanceServiceClient(api).NextMaintenanceNodes, &v1.NextMaintenanceNodesRequest{Run: run})
			if err != nil || next.GetMaintenance().GetState() != maintenance.Running {
				break
			}
			begin(next.GetNodes(), false)
			begin(next.GetUndoNodes(), true)
		}
		for _, done := range commands {
			<-done
		}
	})
}

// runCommand works on a host, and reports the result.
func (w *world) runCommand(ctx context.Context, api *client.Client, run uint64, j *job) {
	var began story.Step
	h, failure := w.host(j.node), ""
	w.locked(func() {
		if began = w.crew.began; ctx.Err() == nil {
			j.until, w.crew.jobs = time.Now().Add(began.Options.Duration("takes")), append(w.crew.jobs, j)
			if !drainsNothing(began) {
				h.giveAway("host-granted")
			}
			if !j.undo {
				h.workedWhileItBreaks = h.has(workBreaks)
			}
		}
	})
	w.log.say("script", "the command begins on %s", h.ID)
	over := w.await(ctx, time.Hour, func() bool { return !time.Now().Before(j.until) })
	w.locked(func() {
		if over = over && !j.orphan; over {
			failure, w.crew.failure = w.crew.failure, ""
			if j.undo && failure == "" {
				h.workedWhileItBreaks = false
			}
		}
	})
	if !over {
		return
	}
	result := w.endCommand(j, began, failure)
	result.RequestId, result.Run = api.RequestID(), run
	w.log.say("script", "the command ends on %s: %s%s", h.ID, enum.Word(result.GetOutcome()), map[bool]string{true: ", no reboot"}[result.GetNoReboot()])
	_, _ = call(ctx, insist, v1.NewMaintenanceServiceClient(api).ReportMaintenanceNode, result) // the next question shows a refusal
}

// endCommand does to a host what the end of its command does, and returns the result.
func (w *world) endCommand(j *job, began story.Step, failure string) *v1.ReportMaintenanceNodeRequest {
	result := &v1.ReportMaintenanceNodeRequest{Node: j.node, Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED}
	// Every second host needs no reboot. An older schema would refuse that result.
	w.locked(func() {
		result.NoReboot = began.How() == "reboot-some" && slices.Index(began.Targets, j.node)%2 == 0 && w.state().Cluster().GetSchema() >= 3
	})
	switch {
	case failure == "exit":
		result.Outcome = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED
	case failure == "disconnect":
		result.Outcome = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED
	case failure == "power-off":
		w.running.Go(func() { w.offAfter(j, 2*time.Minute) })
	case works[began.How()] == maintenance.Reboot && !result.GetNoReboot():
		result.Outcome = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED
		w.running.Go(func() { w.offAfter(j, began.Options.Duration("takes")) })
	}
	return result
}

// offAfter takes the power from the host of a command that has ended.
func (w *world) offAfter(j *job, d time.Duration) {
	w.powerOff(w.host(j.node), func() {
		w.locked(func() { j.off = true })
		pause.For(w.ctx, d)
		w.locked(func() { j.off = false })
	})
}

// whenActive waits a while for a maintenance for which a condition holds.
func (w *world) whenActive(holds func(*v1.Maintenance) bool) bool {
	return w.await(w.ctx, 40*time.Second, func() bool {
		m := w.state().Maintenance()
		return maintenance.Active(m) && holds(m)
	})
}

// failWork makes the command fail that ends next.
func (w *world) failWork(s story.Step) {
	if w.whenActive(func(*v1.Maintenance) bool { return w.crew.busy() }) {
		w.locked(func() { w.crew.failure = s.How() })
		w.lasts(s)
	}
}

// vanish ends the script without a word to the cluster. Its commands end, or go on for the time of the step.
func (w *world) vanish(s story.Step) {
	goesOn := s.How() == "work-goes-on"
	if !w.whenActive(func(*v1.Maintenance) bool { return w.crew.hangUp != nil && (w.crew.busy() || !goesOn) }) {
		return
	}
	w.locked(func() {
		w.crew.stopAsking()
		for _, j := range w.crew.jobs {
			if j.orphan = true; goesOn && time.Now().Before(j.until) {
				j.until = time.Now().Add(s.For())
			} else {
				j.until = time.Now()
			}
		}
	})
	w.lasts(s)
}

// resume resumes a maintenance that does not go on by itself. The owner first ends the commands that
// still run, and so does a user who takes them over. Another user does not know of them.
func (w *world) resume(s story.Step) {
	if !w.whenActive(func(*v1.Maintenance) bool { return w.said.GetMaintenance() != nil && !runs(w.said.GetMaintenance()) }) {
		return
	}
	api, takeOver := w.api, s.How() == "take-over"
	w.locked(func() {
		if other := s.How() != "same-user"; other == (w.crew.owner == w.api) {
			api = w.colleagueAPI
		}
		if api == w.crew.owner || takeOver {
			w.crew.leave()
		}
		for _, j := range w.crew.jobs {
			j.takenOver = true
		}
	})
	request := &v1.ResumeMaintenanceRequest{RequestId: api.RequestID(), TakeOver: takeOver}
	if resumed, ok := order(w, judge.Other, patience, v1.NewMaintenanceServiceClient(api).ResumeMaintenance, request); ok {
		w.runScript(api, resumed.GetRun())
		defer w.log.inEffect(s.Verb)()
		time.Sleep(4 * aftermath)
	}
}

// runs reports whether status says that a maintenance goes on by itself.
func runs(m *v1.Maintenance) bool { return m.GetState() == maintenance.Running && m.GetConnected() }

func (w *world) abort(s story.Step) {
	if w.whenActive(func(*v1.Maintenance) bool { return true }) && w.abortMaintenance() {
		w.lasts(s)
	}
}

func (w *world) abortMaintenance() bool {
	w.locked(w.crew.leave)
	return give(w, patience, v1.NewMaintenanceServiceClient(w.api).AbortMaintenance, &v1.AbortMaintenanceRequest{RequestId: w.api.RequestID()})
}
