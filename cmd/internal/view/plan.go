package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/whatif"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Plan returns a plan: first the floors that it breaks and the changes of the
// topology, then those of each node, then a summary. If wide is true, it has each move of each wave.
func Plan(look Look, response *v1.PlanTopologyResponse, wide bool) string {
	out := new(strings.Builder)
	plan := response.GetPlan()
	belowFloors(out, look, plan.GetBelowFloor())
	if len(response.GetChanges()) > 0 {
		out.WriteString(look.Paint.Bold("Topology") + "\n")
		out.WriteString(Changes(look, response.GetChanges()) + "\n")
	}
	if response.GetTextChanged() {
		out.WriteString(look.Paint.Bold("Topology") + "\n")
		out.WriteString("  " + look.Paint.Warn("~ only comments or layout: apply stores the file as a new revision") + "\n\n")
	}
	waves(out, look, "", plan.GetWaves(), plan.GetSlots(), wide)
	shortages(out, look, plan)
	for _, notice := range plan.GetNotices() {
		if notice.GetCode() != reasons.ServiceEnds { // this is the last line
			out.WriteString(look.Paint.Warn("Note: ") + reasons.Text(notice) + "\n")
		}
	}
	if broken := reasons.Texts(plan.GetUnkept()); len(broken) > 0 {
		out.WriteString(look.Paint.Bad("What it promises and would not keep:") + "\n")
		look.sentences(out, "  ", broken)
	}
	out.WriteString(planSummary(look, response) + "\n")
	for _, need := range plan.GetNeeds() {
		out.WriteString(look.Paint.Warn("Apply needs "+NeedFlag(plan.GetEnds(), need)) + ": " + NeedWhy(plan, need) + ".\n")
	}
	if slices.Contains(plan.GetNeeds(), whatif.NeedAllowShortage) {
		out.WriteString(look.Paint.Note("Next: ") + explain.ShortageFix(plan) + ".\n")
	}
	if len(plan.GetUnkept()) > 0 {
		out.WriteString(look.Paint.Bad("Apply refuses it") + ": it would not keep what it promises.\n")
	}
	if why := response.GetUpgradeNeeded(); why != nil {
		out.WriteString(look.Paint.Bad("Apply refuses it") + ": " + reasons.Text(why) + "\n")
	}
	if ended := endedServices(plan); len(ended) > 0 {
		out.WriteString(look.Paint.Bad("No node will serve "+english.Or(ended)+" any more.") + "\n")
	}
	if wide {
		return out.String()
	}
	return Prose(look, out.String())
}

func action(look Look, move *v1.Move) table.Styled {
	switch a := move.GetAction(); a {
	case v1.Action_ACTION_START:
		if move.GetStandIn() {
			return table.Paint(look.Paint.Good, "+ stand in")
		}
		return table.Paint(look.Paint.Good, "+ start")
	case v1.Action_ACTION_DRAIN:
		return table.Paint(look.Paint.Warn, "~ drain")
	case v1.Action_ACTION_STOP:
		return table.Paint(look.Paint.Bad, "- stop")
	case v1.Action_ACTION_UNDRAIN:
		return table.Paint(look.Paint.Good, "+ undrain")
	case v1.Action_ACTION_CHANGE_POOL:
		if move.GetStandIn() {
			return table.Paint(nil, "= lose slot")
		}
		return table.Paint(nil, "= keep")
	default:
		return table.Paint(nil, word.Of(a))
	}
}

// waiting reports whether a shortage is a condition that the plan waits for.
// Such a shortage names no pool or service.
func waiting(s *v1.Shortage) bool { return s.GetPool() == "" && s.GetService() == "" }

func planSummary(look Look, response *v1.PlanTopologyResponse) string {
	plan := response.GetPlan()
	if len(plan.GetWaves()) == 0 {
		switch {
		case slices.ContainsFunc(plan.GetShortages(), waiting):
			return "Nothing can start or stop now."
		case len(response.GetChanges()) == 0 && !response.GetTextChanged():
			return "Nothing to change."
		}
		return "Nothing starts, nothing stops." + basisLines(look, plan)
	}
	summary := plan.GetSummary()
	text := fmt.Sprintf("%s, %s, in %s. ", english.Count(summary.GetStarts(), "start"), english.Count(summary.GetStops(), "stop"),
		english.Count(len(plan.GetWaves()), "wave"))
	switch {
	case !plan.GetKeepsFloors():
		text += look.Paint.Bad("A service falls below its floor on the way.")
	case len(endedServices(plan)) == 0:
		text += look.Paint.Good("No service falls below its floor.")
	}
	text = strings.TrimSuffix(text, " ")
	if lowest := plan.GetLowestReady(); len(lowest) > 0 {
		var parts []string
		for _, service := range slices.Sorted(maps.Keys(lowest)) {
			parts = append(parts, fmt.Sprintf("%s %d", service, lowest[service]))
		}
		text += "\nFewest ready on the way: " + strings.Join(parts, ", ") + "."
	}
	if longest := plan.GetMaxDuration(); longest != nil {
		text += "\n" + takes(plan.GetExpectedDuration(), longest) + ", unless queued mail has to wait."
	}
	return text + basisLines(look, plan)
}

// basisLines returns the lines that say how to apply exactly this plan. A plan without a cluster has none.
func basisLines(look Look, plan *v1.Plan) string {
	if plan.GetBasis() == "" {
		return ""
	}
	hint := "To apply exactly this plan or nothing, use `--plan " + plan.GetBasis() + "`."
	if len(plan.GetWaves()) > 0 {
		hint += " `--wide` shows every move."
	}
	return "\nBasis: " + plan.GetBasis() + "\n" + look.Paint.Dim(hint) // the value has no colours, since scripts read it
}

// takesAtMost returns the sentence about the longest duration of some waves.
func takesAtMost(longest *durationpb.Duration) string {
	return takes(nil, longest) + ", unless queued mail has to wait."
}

// takes returns the expected time, if it is known, and the limit.
func takes(expected, longest *durationpb.Duration) string {
	if expected == nil {
		return "Takes at most " + duration.Text(longest.AsDuration())
	}
	unit := 5 * time.Second
	if expected.AsDuration() > 2*time.Minute {
		unit = time.Minute
	}
	about := min(max(expected.AsDuration().Round(unit), unit), longest.AsDuration())
	return "Takes about " + duration.Text(about) + ", and at most " + duration.Text(longest.AsDuration())
}

// Changes returns the differences between two topologies.
func Changes(look Look, all []*v1.TopologyChange) string {
	if len(all) == 0 {
		return "No difference.\n"
	}
	out := new(strings.Builder)
	for _, change := range all {
		before, after := change.GetBefore(), change.GetAfter()
		switch {
		case before == "":
			fmt.Fprintf(out, "  %s\n", look.Paint.Good("+ "+change.GetPath()+": "+after))
		case after == "":
			fmt.Fprintf(out, "  %s\n", look.Paint.Bad("- "+change.GetPath()+": "+before))
		default:
			fmt.Fprintf(out, "  %s\n", look.Paint.Warn("~ "+change.GetPath()+": "+before+" → "+after))
		}
	}
	return out.String()
}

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
	out.WriteString("  Add a node that can run it meanwhile, or lower the floor for the change, or accept it with " + NeedFlag(nil, whatif.NeedAllowBelowFloor) + ".\n\n")
}

// shortages writes what the current nodes cannot fill, and what the plan waits for.
func shortages(out *strings.Builder, look Look, plan *v1.Plan) {
	short := slices.DeleteFunc(slices.Clone(plan.GetShortages()), waiting)
	for _, c := range explain.ShortageConflicts(plan) {
		why := c.GetReason()
		same := func(s *v1.Shortage) bool {
			return why.GetCode() == reasons.PoolsWantTooMany && s.GetReason().GetCode() == reasons.PoolShort && s.GetPool() == why.GetArgs()["pools"]
		}
		if i := slices.IndexFunc(short, same); i >= 0 { // the shortage also says why
			why = short[i].GetReason()
			short = slices.Delete(short, i, i+1)
		}
		conflict(out, look, why, c.GetRules())
	}
	for _, s := range short {
		out.WriteString(look.Paint.Warn("Shortage: ") + reasons.Text(s.GetReason()) + "\n")
	}
	for _, why := range reasons.Folded(slice.Map(slice.Filter(plan.GetShortages(), waiting), (*v1.Shortage).GetReason)) {
		out.WriteString(look.Paint.Warn("Waiting: ") + reasons.Text(why) + "\n")
	}
}

// conflict writes why the current nodes cannot fill a topology, with the lines
// of the file that contradict each other.
func conflict(out *strings.Builder, look Look, why *v1.Reason, rules []*v1.Rule) {
	out.WriteString(look.Paint.Bad("Conflict: ") + reasons.Text(why) + "\n")
	t := look.table("LINE", "RULE", "SAYS")
	t.Indent = "  "
	for _, r := range rules {
		t.Row(word.Or(reasons.NumberOrEmpty(r.GetLine())), r.GetPath(), reasons.Text(r.GetText()))
	}
	out.WriteString(t.String())
	if len(rules) > 1 {
		out.WriteString("  Change any one of them, and the others can be kept.\n")
	}
	out.WriteByte('\n')
}

// NeedFlag returns the flag of `topology apply` that accepts a need of a plan. ends are those of the plan.
func NeedFlag(ends []string, need string) string {
	flag := "--" + strings.ReplaceAll(need, "_", "-")
	if need == whatif.NeedAllowEnd {
		flag += " " + strings.Join(ends, ",")
	}
	return flag
}

// NeedWhy returns why a plan has a need.
func NeedWhy(plan *v1.Plan, need string) string {
	switch need {
	case whatif.NeedAllowStop:
		return fmt.Sprintf("it uses over %d %% fewer nodes", whatif.MostStops)
	case whatif.NeedAllowEnd:
		return "it ends " + english.And(plan.GetEnds())
	case whatif.NeedAllowShortage:
		return explain.ShortageCause(plan)
	case whatif.NeedAllowBelowFloor:
		return "every order of its moves takes a service below its floor"
	default:
		return "the members ask for it"
	}
}

// endedServices returns the services that no node serves after a plan.
func endedServices(plan *v1.Plan) []string {
	ends := slice.Filter(plan.GetNotices(), func(r *v1.Reason) bool { return r.GetCode() == reasons.ServiceEnds })
	return slice.Map(ends, func(r *v1.Reason) string { return r.GetArgs()["service"] })
}
