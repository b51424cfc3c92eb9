package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Restraints returns the freezes and the safe mode, which limit what Roster
// changes. Each text fits on the first line of status.
func Restraints(s *v1.Status) (parts []string) {
	parts = plannedWork(s)
	if freezes := s.GetFreezes(); len(freezes) > 0 {
		first := freezes[0]
		text := fmt.Sprintf("%s frozen until %s by %s", first.GetScope(), word.Time(first.GetExpireTime()), word.By(first.GetActor(), reasons.Text(first.GetReason())))
		if more := len(freezes) - 1; more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
		parts = append(parts, text)
	}
	if mode := s.GetSafeMode(); mode != nil {
		text := fmt.Sprintf("since %s: %s", word.Time(mode.GetStartTime()), strings.Join(lostNodes(mode), ", "))
		if s.GetState() != v1.StatusState_STATUS_STATE_SAFE_MODE {
			text = "safe mode " + text
		}
		parts = append(parts, text)
	}
	return parts
}

// Modes is like Restraints, but has only the words that the state does not show.
func Modes(s *v1.Status) []string {
	modes := plannedWork(s)
	if len(s.GetFreezes()) > 0 && s.GetState() != v1.StatusState_STATUS_STATE_FROZEN {
		modes = append(modes, "frozen")
	}
	if s.GetSafeMode() != nil && s.GetState() != v1.StatusState_STATUS_STATE_SAFE_MODE {
		modes = append(modes, "safe mode")
	}
	return modes
}

func plannedWork(s *v1.Status) []string {
	if s.GetPlannedWork() && s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED {
		return []string{"planned work"}
	}
	return nil
}

// lostNodes returns how many nodes are down, and how many are sick.
func lostNodes(mode *v1.SafeMode) (parts []string) {
	if n := mode.GetSilentNodeCount(); n > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d nodes down", n, mode.GetRegisteredNodeCount()))
	}
	if n := mode.GetFailingNodeCount(); n > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d nodes sick", n, mode.GetRegisteredNodeCount()))
	}
	return parts
}

// Freezes returns a table with one freeze per line.
func Freezes(look Look, freezes []*v1.Freeze) string {
	t := look.table("FROZEN", "UNTIL", "SINCE", "BY", "ID", "RESTARTS", "WHY")
	for _, f := range freezes {
		t.Row(f.GetScope(), table.Paint(look.Paint.Warn, word.Time(f.GetExpireTime())), word.Time(f.GetCreateTime()), word.Who(f.GetActor()), f.GetId(), word.YesNo(!f.GetNoRestart()), reasons.Text(f.GetReason()))
	}
	return orNone(look.narrowed(t, "SINCE"), "Nothing is frozen.")
}

// SafeMode returns whether Roster is in safe mode and why, and whether an
// operator prevents it.
func SafeMode(look Look, guard *v1.GetSafeModeResponse) string {
	var out strings.Builder
	mode := guard.GetSafeMode()
	if mode == nil {
		out.WriteString("Roster is not in safe mode.\n")
	} else {
		fmt.Fprintf(&out, "%s since %s: %s\n", look.Paint.Bold(look.Paint.Warn("SAFE MODE")), word.Time(mode.GetStartTime()), reasons.Text(mode.GetReason()))
		does := "Roster only starts spares and restores floors."
		if mode.GetSlow() {
			does = "Roster makes repairs, but no planned moves."
		}
		sentences := []string{does}
		if n := mode.GetSilentNodeCount(); n > 0 {
			sentences = append(sentences, fmt.Sprintf("%d of %d nodes are down: %s.", n, mode.GetRegisteredNodeCount(), ids(mode.GetSilentNodes())))
		}
		if n := mode.GetFailingNodeCount(); n > 0 {
			sentences = append(sentences, fmt.Sprintf("%d of %d nodes are sick: %s.", n, mode.GetRegisteredNodeCount(), ids(mode.GetFailingNodes())))
		}
		look.sentences(&out, "", append(sentences, reasons.Text(reasons.New(reasons.FixExitSafeMode))))
	}
	if o := guard.GetOverride(); o != nil {
		fmt.Fprintf(&out, "Roster does not enter safe mode until %s: %s.\n", word.Time(o.GetExpireTime()), word.By(o.GetActor(), reasons.Text(o.GetReason())))
	}
	return Prose(look, out.String())
}
