package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/word"
	"roster/fsm/whatif"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// belowFloors writes the floors that a plan would break. They come first
// because they matter most.
func belowFloors(out *strings.Builder, look Look, all []*v1.BelowFloor) {
	if len(all) == 0 {
		return
	}
	out.WriteString(look.Paint.Bad("The rollout breaks these floors:") + "\n")
	for _, g := range all {
		text := fmt.Sprintf("wave %d leaves %s with %d of %d ready", g.GetWave(), Where(g.GetService(), g.GetPart()), g.GetReady(), g.GetFloor())
		if g.GetReason() != nil {
			text += ": " + reasons.Text(g.GetReason())
		}
		look.sentences(out, "  ", []string{text})
	}
	out.WriteString("  Add a node that can run it meanwhile, or lower the floor for the change, or accept it with " + NeedFlag(whatif.NeedAllowBelowFloor) + ".\n\n")
}

// conflicts writes why the current nodes cannot fill a topology, with the lines
// of the file that contradict each other.
func conflicts(out *strings.Builder, look Look, all []*v1.Conflict) {
	for _, c := range all {
		out.WriteString(look.Paint.Bad("Conflict: ") + reasons.Text(c.GetReason()) + "\n")
		t := look.table("LINE", "RULE", "SAYS")
		t.Indent = "  "
		for _, r := range c.GetRules() {
			t.Row(word.Or(reasons.NumberOrEmpty(r.GetLine())), r.GetPath(), reasons.Text(r.GetText()))
		}
		out.WriteString(t.String())
		if len(c.GetRules()) > 1 {
			out.WriteString("  Change any one of them, and the others can be kept.\n")
		}
		out.WriteByte('\n')
	}
}
