package maintain

import (
	"fmt"
	"time"

	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Progress turns the states of a maintenance into lines for people. The zero value is ready for use.
type Progress struct {
	// Left says what is left on a node that drains. It may be nil.
	Left func(node string) string

	steps   map[string]shownStep
	failure string
	spoke   time.Time
	// hasBegun is true after the first state of the maintenance.
	hasBegun bool
}

type shownStep struct {
	step, held string
	phase      v1.MaintenancePhase
	since      time.Time
}

// Lines returns what is new. failure is the error of the last call, or "". After a silence, Lines says
// what still goes on.
func (p *Progress) Lines(m *v1.Maintenance, failure string, now time.Time) (lines []string) {
	if p.steps == nil {
		p.steps, p.spoke = map[string]shownStep{}, now
	}
	silent := now.Sub(p.spoke) >= screen.LongestSilence
	if failure != "" && (silent || failure != p.failure) {
		lines = append(lines, failure)
	}
	p.failure = failure
	if m != nil && !p.hasBegun {
		p.hasBegun = true
		lines = append(lines, p.doneEarlier(m)...)
	}
	for _, e := range current(m) {
		if line := p.news(m, e, now); line != "" {
			lines = append(lines, e.GetNode()+": "+line)
		}
	}
	if len(lines) == 0 && silent {
		lines = p.reminders(m, now)
	}
	if len(lines) > 0 {
		p.spoke = now
	}
	return lines
}

// doneEarlier returns one line for the nodes that earlier runs have finished, and marks them as shown.
func (p *Progress) doneEarlier(m *v1.Maintenance) []string {
	done := maintenance.In(m, maintenance.Done)
	if len(done) == 0 {
		return nil
	}
	for _, node := range done {
		p.steps[node] = shownStep{step: word.Of(maintenance.Done), phase: maintenance.Done}
	}
	return []string{fmt.Sprintf("done earlier: %d of %s", len(done), english.Count(len(m.GetNodes()), "node"))}
}

// current returns the nodes, but only the first of those that wait for their turn for one cause.
func current(m *v1.Maintenance) []*v1.MaintenanceNode {
	named := map[string]bool{}
	return slice.Filter(m.GetNodes(), func(e *v1.MaintenanceNode) bool {
		if e.GetPhase() != maintenance.Pending {
			return true
		}
		first := !named[view.CauseOfWait(e)]
		named[view.CauseOfWait(e)] = true
		return first && !maintenance.Full(m) // otherwise its wait is out of date
	})
}

func (p *Progress) news(m *v1.Maintenance, e *v1.MaintenanceNode, now time.Time) string {
	step, held := view.MaintenanceStep(m, e)
	was := p.steps[e.GetNode()]
	if e.GetPhase() == maintenance.Baking && e.GetReadyTime() == nil && e.GetWaiting() == nil && e.GetFailure() == nil {
		return "" // it is not yet known whether the node gets a service
	}
	if step == "" || step == was.step && (held == "" || held == was.held) {
		return ""
	}
	if step == was.step {
		now = was.since
	}
	p.steps[e.GetNode()] = shownStep{step, held, e.GetPhase(), now}
	switch {
	case e.GetPhase() == maintenance.Done:
		return fmt.Sprintf("%s (%d of %d)", step, len(maintenance.In(m, maintenance.Done)), len(m.GetNodes()))
	case e.GetPhase() < was.phase && !maintenance.InPlace(m):
		step = "put back, and " + step
	}
	return with(step, held)
}

func (p *Progress) reminders(m *v1.Maintenance, now time.Time) (lines []string) {
	for _, e := range current(m) {
		step, held := view.MaintenanceStep(m, e)
		if step == "" || e.GetPhase() == maintenance.Done {
			continue
		}
		if e.GetPhase() == maintenance.Draining && held == "" && p.Left != nil && !maintenance.InPlace(m) {
			held = p.Left(e.GetNode())
		}
		if e.GetPhase() == maintenance.Baking && e.GetReadyTime() == nil {
			held = reasons.Text(e.GetWaiting()) // a start that takes this long is not usual
		}
		times := duration.Seconds(now.Sub(p.steps[e.GetNode()].since)) + " so far"
		if e.GetDeadlineTime() != nil {
			times += ", at most until " + word.Clock(e.GetDeadlineTime())
		}
		lines = append(lines, with(fmt.Sprintf("%s: %s (%s)", e.GetNode(), step, times), held))
	}
	if len(lines) == 0 {
		return []string{"waiting for the next node"}
	}
	return lines
}

func with(step, detail string) string {
	if detail == "" {
		return step
	}
	return step + ": " + detail
}
