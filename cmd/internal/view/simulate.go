package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/table"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Simulate returns the effects of a loss, one stage after the other.
func Simulate(look Look, r *v1.SimulateResponse, wide bool) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s\n", look.Paint.Bold("If "+lost(r.GetLoss())))
	if r.GetSafeMode() != nil {
		look.sentences(&out, "", []string{look.Paint.Warn("Roster would enter safe mode: ") + reasons.Text(r.GetSafeMode())})
	}
	for i, stage := range r.GetStages() {
		title := reasons.Text(stage.GetTitle())
		if d := stage.GetElapsed(); d != nil && d.AsDuration() > 0 {
			title += ", " + duration.Text(d.AsDuration()) + " after the loss"
		}
		fmt.Fprintf(&out, "\n%s\n", look.Paint.Bold(fmt.Sprintf("%d. %s", i+1, title)))
		waves(&out, look, "  ", stage.GetWaves(), nil, wide)
		if longest := stage.GetMaxDuration(); longest != nil {
			look.sentences(&out, "  ", []string{takesAtMost(longest)})
		}
		look.sentences(&out, "  ", reasons.Texts(reasons.Folded(stage.GetWaiting())))
		out.WriteString(stageReady(look, stage).String())
	}
	if loss := r.GetLoss(); len(loss.GetServices()) > 0 {
		out.WriteString("\n" + look.Paint.Bold("Result") + "\n")
		t := look.table("SERVICE", ">READY AT ONCE", ">RECOVERED", ">FLOOR", "")
		t.Indent = "  "
		for _, s := range loss.GetServices() {
			t.Row(Where(s.GetService(), s.GetPart()), table.Paint(look.floorStyle(s.GetReady(), min(s.GetBefore()+s.GetFloor(), 1)), s.GetReady()),
				table.Paint(look.floorStyle(s.GetRecovered(), s.GetFloor()), s.GetRecovered()), s.GetFloor(), verdict(s))
		}
		out.WriteString(t.String())
		look.sentences(&out, "  ", reasons.Texts(loss.GetUnreachable()))
		for _, fix := range reasons.Texts(loss.GetFixes()) {
			look.sentences(&out, "  ", []string{"fix: " + fix})
		}
	}
	return out.String()
}

// lost returns the names of the lost parts, with "fails" or "fail".
func lost(l *v1.Loss) string {
	kind := map[v1.LossKind]string{v1.LossKind_LOSS_KIND_ZONE: "zone", v1.LossKind_LOSS_KIND_REGION: "region", v1.LossKind_LOSS_KIND_MEMBERS: "member"}[l.GetKind()]
	names := make([]string, len(l.GetLost()))
	for i, name := range l.GetLost() {
		switch {
		case kind != "":
			name = kind + " " + name
		case l.GetKind() == v1.LossKind_LOSS_KIND_UNSPECIFIED:
			name = strings.Replace(strings.TrimPrefix(name, "node:"), ":", " ", 1)
		}
		names[i] = name
	}
	if len(names) == 0 {
		return "nothing fails"
	}
	return english.And(names) + english.Form(len(names), " fails", " fail")
}

func stageReady(look Look, stage *v1.Stage) *table.Table {
	t := look.table("SERVICE", ">READY", ">FLOOR")
	t.Indent = "  "
	for _, s := range stage.GetServices() {
		t.Row(Where(s.GetService(), s.GetPart()), table.Paint(look.floorStyle(s.GetReady(), s.GetFloor()), s.GetReady()), s.GetFloor())
	}
	return t
}

func (l Look) floorStyle(ready, floor uint32) func(string) string {
	if ready < floor {
		return l.Paint.Bad
	}
	return l.Paint.Good
}

func verdict(s *v1.ServiceLoss) string {
	switch {
	case s.GetRecovered() < s.GetFloor():
		return "stays broken"
	case interrupted(s) && s.GetPart() == "":
		return "out until failover"
	default:
		return ""
	}
}
