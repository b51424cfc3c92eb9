package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var workTexts = map[v1.MaintenanceWork]string{
	maintenance.Restart: "replace its daemons",
	maintenance.Command: "run the command",
	maintenance.Reboot:  "run the command, wait for the reboot",
}

var drainTexts = map[v1.MaintenanceQueue]string{
	maintenance.KeepQueue: "drain but keep its queue",
	maintenance.MoveQueue: "drain and move its queue",
}

const (
	noReboot        = "needs no reboot"
	waitsForItsTurn = "waits for its turn"
)

func maintenanceSteps(s *v1.MaintenanceSettings) string {
	if s.GetNoDrain() {
		return stepsInPlace(s)
	}
	work := workTexts[s.GetWork()]
	if code := s.GetNoRebootCode(); code > 0 {
		work += fmt.Sprintf(" unless it exits with %d", code)
	}
	most := english.Count(s.GetMaxNodes(), "node") + " at a time"
	if s.GetAllowStop() && s.GetMaxNodes() > 1 {
		most += ", but only one whose users have an outage"
	}
	return fmt.Sprintf("For each node: %s, %s, undrain, wait until it has been ready for %s. At most %s.",
		cmp.Or(drainTexts[s.GetQueue()], "drain"), work, duration.Text(s.GetBakeDuration().AsDuration()), most)
}

// MaintenancePlan returns the order of a maintenance, its steps and its longest time.
func MaintenancePlan(look Look, plan *v1.PlanMaintenanceResponse) string {
	var out strings.Builder
	look = look.forText()
	look.flow(&out, "Order: ", plan.GetNodes(), " ")
	longest := takes(plan.GetExpectedDuration(), plan.GetLongestDuration()) + map[v1.MaintenanceWork]string{
		maintenance.Command: ", plus the time of the commands",
		maintenance.Reboot:  ", plus the time of the commands and reboots",
	}[plan.GetSettings().GetWork()]
	look.sentences(&out, "", append([]string{maintenanceSteps(plan.GetSettings()), longest + "."}, reasons.Texts(plan.GetNotices())...))
	return out.String()
}

// Maintenance returns the progress of a maintenance, with a row for each node. m may be nil.
// left says what still runs on a draining node.
func Maintenance(look Look, m *v1.Maintenance, left func(node string) string) string {
	if m == nil {
		return "There has been no maintenance. `roster maintenance run` starts one.\n"
	}
	var out strings.Builder
	look = look.forText()
	fmt.Fprintf(&out, "Maintenance %s: %d of %s done. Started %s, run by %s.\n", word.Of(m.GetState()), len(maintenance.In(m, maintenance.Done)),
		english.Count(len(m.GetNodes()), "node"), word.Time(m.GetCreateTime()), word.Person(m.GetActor()))
	notes := []string{maintenanceSteps(m.GetSettings())}
	if m.GetReason() != nil {
		notes = append(notes, "Reason: "+reasons.Text(m.GetReason()))
	}
	if m.GetState() == maintenance.Stopped {
		notes = append(notes, reasons.Text(maintenance.Summary(m)))
	} else if why := maintenance.NoCaller(m); why != nil {
		notes = append(notes, reasons.Text(why))
	}
	look.sentences(&out, "", notes)
	t := look.table("NODE", "PHASE", "SINCE", "DETAIL")
	firstWith := map[string]string{}
	for _, e := range m.GetNodes() {
		phase := table.Paint(nil, phaseWords(m, e))
		if e.GetFailure().GetCode() == reasons.WorkUndone {
			phase = table.Paint(look.Paint.Warn, "undone")
		} else if e.GetFailure() != nil {
			phase = table.Paint(look.Paint.Warn, "failed")
		}
		detail := reasons.Text(cmp.Or(e.GetFailure(), unusualWait(e)))
		if detail == "" && e.GetNoReboot() {
			detail = noReboot
		} else if detail == "" && e.GetPhase() == maintenance.Draining && !maintenance.InPlace(m) {
			detail = left(e.GetNode())
		}
		if cause := CauseOfWait(e); e.GetPhase() == maintenance.Pending && detail != "" {
			if first := firstWith[cause]; first != "" {
				detail = "the same as " + first
			} else {
				firstWith[cause] = e.GetNode()
			}
		}
		t.Row(e.GetNode(), phase, word.Clock(e.GetChangeTime()), word.Or(detail))
	}
	section(&out, t)
	return out.String()
}

// WithDownNodes returns a copy of a maintenance in which each pending node that is down waits for that reason.
// The leader stores why it postpones a node only while it could take one. s may be nil.
func WithDownNodes(m *v1.Maintenance, s *v1.Status) *v1.Maintenance {
	if !maintenance.Active(m) {
		return m
	}
	m = proto.CloneOf(m)
	for _, e := range m.GetNodes() {
		isDown := slice.Find(s.GetNodes(), (*v1.NodeStatus).GetId, e.GetNode()).GetState() == v1.NodeState_NODE_STATE_DOWN
		if isDown && e.GetPhase() == maintenance.Pending && e.GetWaiting() == nil {
			e.Waiting = reasons.With(reasons.New(reasons.NodeNotTaken, "node", e.GetNode()), reasons.New(reasons.NodeDown, "node", e.GetNode()))
		}
	}
	return m
}

// phaseWords returns a phase in the words of [MaintenanceStep].
func phaseWords(m *v1.Maintenance, e *v1.MaintenanceNode) string {
	switch phase := e.GetPhase(); {
	case maintenance.Undoes(e):
		return "being undone"
	case phase == maintenance.Pending, phase == maintenance.Draining && maintenance.InPlace(m):
		return waitsForItsTurn
	case phase == maintenance.Baking:
		return "must stay ready"
	default:
		return word.Of(phase)
	}
}

// CauseOfWait returns a key that is equal for nodes that wait for the same cause.
func CauseOfWait(e *v1.MaintenanceNode) string {
	if e.GetWaiting().GetCode() == reasons.NodeNotTaken {
		return strings.Join(reasons.Keys(e.GetWaiting().GetDetails()), ";")
	}
	return reasons.Key(e.GetWaiting())
}

// unusualWait returns what a node waits for, or nil if that belongs to every restart or reboot.
func unusualWait(e *v1.MaintenanceNode) *v1.Reason {
	usual := []string{reasons.AgentLags, reasons.DaemonsStillRun, reasons.ServiceStarting, reasons.StartsPending, reasons.ChecksPending}
	if maintenance.Granted(e) {
		usual = append(usual, reasons.NodeDown, reasons.NodeSuspect, reasons.NotRebooted)
	}
	if len(e.GetWaiting().GetDetails()) == 0 {
		usual = append(usual, reasons.ServiceNotReady)
	}
	if slices.Contains(usual, e.GetWaiting().GetCode()) {
		return nil
	}
	return e.GetWaiting()
}

// MaintenanceStep says what happens on a node of a maintenance now, and what holds it. Each phase has
// one step, so the steps never go back. The step is empty while the node only waits for its turn.
func MaintenanceStep(m *v1.Maintenance, e *v1.MaintenanceNode) (step, held string) {
	settings, held := m.GetSettings(), reasons.Text(unusualWait(e))
	switch phase := e.GetPhase(); {
	case e.GetFailure().GetCode() == reasons.WorkUndone:
		return "it works again", ""
	case e.GetFailure() != nil:
		return "failed", ""
	case phase == maintenance.Pending && held == "":
	case phase == maintenance.Pending:
		step = waitsForItsTurn
	case phase != maintenance.Done && maintenance.InPlace(m):
		return stepInPlace(e, held)
	case phase == maintenance.Draining:
		return drainStep(e, held)
	case phase == maintenance.Working && settings.GetWork() == maintenance.Restart:
		step = "drained; its daemons stop"
	case phase == maintenance.Working:
		step = "drained; the command runs"
	case phase == maintenance.Returning && e.GetNoReboot():
		step = noReboot
	case phase == maintenance.Returning && settings.GetWork() == maintenance.Reboot:
		step = "rebooting"
	case phase == maintenance.Returning:
		step = "waiting until it is back"
	case phase == maintenance.Baking:
		return bakeStep(settings, e, held)
	default:
		step = word.Of(phase)
	}
	return step, held
}

func drainStep(e *v1.MaintenanceNode, held string) (string, string) {
	if e.GetReadyTime() != nil && held != "" {
		held = "it is empty, and the work waits: " + held
	}
	return word.Of(e.GetPhase()), held
}

func bakeStep(settings *v1.MaintenanceSettings, e *v1.MaintenanceNode, held string) (string, string) {
	bake := duration.Text(settings.GetBakeDuration().AsDuration())
	if e.GetWaiting().GetCode() == reasons.BakeTestsNothing {
		return "back; it has no service to test, and only waits " + bake, ""
	}
	return "undrained; it must stay ready for " + bake, held
}
