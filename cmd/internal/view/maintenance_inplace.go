package view

import (
	"cmp"
	"fmt"

	"roster/internal/maintenance"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// stepsInPlace describes a maintenance without drains.
func stepsInPlace(s *v1.MaintenanceSettings) string {
	failure := "A node that fails keeps the change."
	if s.GetUndo() {
		failure = "If a node fails, the undo command runs for it."
	}
	return fmt.Sprintf("For each node, without a drain: run the command, wait until the node is proven and has been ready for %s. %s",
		duration.Text(s.GetBakeDuration().AsDuration()), failure)
}

// stepInPlace is like [MaintenanceStep], for a node that has its turn in a maintenance without drains.
func stepInPlace(e *v1.MaintenanceNode, held string) (string, string) {
	switch phase := e.GetPhase(); {
	case phase == maintenance.Draining && held == "":
		return "", ""
	case phase == maintenance.Draining:
		return waitsForItsTurn, held
	case phase == maintenance.Working && maintenance.Undoes(e):
		cause, _ := reasons.CutFix(e.GetUndoCause())
		return "failed; the undo command runs", cmp.Or(held, reasons.Text(cause))
	case phase == maintenance.Working:
		return "the command runs", held
	case e.GetWaiting().GetCode() == reasons.BakeTestsNothing:
		return "it has no service to test", ""
	case maintenance.Undoes(e):
		return "undone; it must prove itself", held
	}
	return "changed; it must prove itself", held
}
