package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/topology"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// noAnswer fills a cell that does not apply.
const noAnswer = "-"

// Models returns the comparison of the models, and then the commands for the chosen one.
func Models(look Look, r *v1.CompareModelsResponse, choice Choice) string {
	var out strings.Builder
	look = look.forText()
	out.WriteString(look.Paint.Bold("Nodes for each service, of "+english.Count(r.GetNodes(), "node")) + "\n")
	out.WriteString(modelServices(look, r).String())
	look.sentences(&out, "", modelNotes(r))

	planned := slice.Filter(r.GetModels(), func(m *v1.ModelComparison) bool { return m.GetMoves() != nil })
	if len(planned) > 0 {
		out.WriteString("\n" + look.Paint.Bold("Single losses that interrupt a service") + "\n")
		out.WriteString(modelLosses(look, planned).String())
		out.WriteString("\n" + look.Paint.Bold("Moves to get there") + "\n")
		out.WriteString(modelMoves(look, planned).String())
		busiestNodes(&out, look, planned, r.GetLoad(), choice.LoadFromFile)
	}
	chosen := slice.Find(r.GetModels(), (*v1.ModelComparison).GetModel, choice.Model)
	interruptions(&out, look, chosen)
	choice.writeCommands(&out, look, r, chosen)
	return out.String()
}

// modelServices returns a table with the ready nodes of each service.
func modelServices(look Look, r *v1.CompareModelsResponse) *table.Table {
	var services []string
	columns := []string{"MODEL", "FITS"}
	for _, m := range r.GetModels() {
		for _, s := range m.GetServices() {
			if !slices.Contains(services, s.GetService()) {
				services = append(services, s.GetService())
				columns = append(columns, ">"+strings.ToUpper(s.GetService()))
			}
		}
	}
	t := look.table(columns...)
	for _, m := range r.GetModels() {
		name, fits := m.GetModel(), table.Paint(look.Paint.Bad, "no")
		if name == r.GetCurrentModel() {
			name += " (now)"
		}
		if m.GetFits() {
			fits = table.Paint(look.Paint.Good, "yes")
		}
		row := []any{name, fits}
		for _, service := range services {
			if s := slice.Find(m.GetServices(), (*v1.ServiceNodes).GetService, service); s != nil {
				row = append(row, s.GetNodes())
			} else {
				row = append(row, noAnswer)
			}
		}
		t.Row(row...)
	}
	return t
}

// modelNotes says why models do not fit, and whether the cluster has none of them.
func modelNotes(r *v1.CompareModelsResponse) (notes []string) {
	const mostObstacles = 2
	for _, m := range r.GetModels() {
		obstacles := reasons.Texts(m.GetObstacles())
		for _, text := range obstacles[:min(len(obstacles), mostObstacles)] {
			notes = append(notes, m.GetModel()+": "+text)
		}
		if more := len(obstacles) - mostObstacles; more > 0 {
			notes = append(notes, fmt.Sprintf("%s: -o json has %s", m.GetModel(), english.Count(more, "more reason")))
		}
	}
	if r.GetCurrentModel() == topology.MixedModel {
		notes = append(notes, "the current topology is mixed: it follows none of these models")
	}
	return notes
}

// modelLosses returns a table that counts and names the losses that interrupt a service.
func modelLosses(look Look, models []*v1.ModelComparison) *table.Table {
	const mostNamed = 3
	t := look.table("MODEL", ">NODES", ">ZONES", ">REGIONS", "WHICH")
	for _, m := range models {
		row := []any{m.GetModel()}
		var which []string
		for _, kind := range []v1.LossKind{v1.LossKind_LOSS_KIND_NODE, v1.LossKind_LOSS_KIND_ZONE, v1.LossKind_LOSS_KIND_REGION} {
			losses := lossesOfKind(m, kind)
			count := fmt.Sprintf("%d of %d", losses.GetInterrupting(), losses.GetCases())
			switch {
			case losses == nil:
				row = append(row, noAnswer)
			case losses.GetInterrupting() == 0:
				row = append(row, table.Paint(look.Paint.Good, count))
			default:
				row = append(row, table.Paint(look.Paint.Bad, count))
				which = append(which, lostNames(losses, mostNamed))
			}
		}
		if len(which) == 0 {
			which = []string{"none"}
		}
		t.Row(append(row, strings.Join(which, "; "))...)
	}
	return t
}

// lossesOfKind returns nil if no node has such a place.
func lossesOfKind(model *v1.ModelComparison, kind v1.LossKind) *v1.SingleLosses {
	for _, losses := range model.GetLosses() {
		if losses.GetKind() == kind {
			return losses
		}
	}
	return nil
}

// lostNames returns the first names of some losses, such as "zones a1, b1".
func lostNames(losses *v1.SingleLosses, most int) string {
	names := slice.Map(losses.GetInterruptions(), (*v1.Interruption).GetLost)
	text := strings.Join(names[:min(len(names), most)], ", ")
	if more := int(losses.GetInterrupting()) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if losses.GetKind() == v1.LossKind_LOSS_KIND_NODE {
		return text
	}
	kind := word.Of(losses.GetKind())
	return english.Form(len(names), kind, kind+"s") + " " + text
}

// interruptions lists what each loss of one model interrupts. model may be nil.
func interruptions(out *strings.Builder, look Look, model *v1.ModelComparison) {
	var sentences []string
	total := 0
	for _, losses := range model.GetLosses() {
		total += int(losses.GetInterrupting())
		for _, i := range losses.GetInterruptions() {
			sentences = append(sentences, lossName(&v1.Loss{Kind: i.GetKind(), Lost: []string{i.GetLost()}})+": "+interruptionCost(i))
		}
	}
	if total == 0 {
		return
	}
	if total > mostLosses {
		sentences = append(sentences[:mostLosses], fmt.Sprintf("%d more: `roster survive` examines them all", total-mostLosses))
	}
	out.WriteString("\n" + look.Paint.Bold("What these losses interrupt in "+model.GetModel()) + "\n")
	look.sentences(out, "", sentences)
}

func interruptionCost(i *v1.Interruption) string {
	var parts []string
	comesBack := func(service string) bool { return !slices.Contains(i.GetLastingServices(), service) }
	if short := slice.Filter(i.GetServices(), comesBack); len(short) > 0 {
		parts = append(parts, english.And(short)+", until failover")
	}
	if lasting := i.GetLastingServices(); len(lasting) > 0 {
		parts = append(parts, english.And(lasting)+", also after failover")
	}
	return strings.Join(parts, "; ")
}

// modelMoves returns a table that sums up the plan of each model.
func modelMoves(look Look, models []*v1.ModelComparison) *table.Table {
	t := look.table("MODEL", ">STARTS", ">STOPS", ">WAVES", ">TAKES ABOUT", "APPLY NEEDS")
	for _, m := range models {
		moves := m.GetMoves()
		takes, needs := noAnswer, noAnswer
		if d := moves.GetExpectedDuration(); d != nil {
			takes = reasons.Duration(d.AsDuration())
		}
		if len(moves.GetNeeds()) > 0 {
			needs = strings.Join(needFlags(moves), " ")
		}
		t.Row(m.GetModel(), moves.GetSummary().GetStarts(), moves.GetSummary().GetStops(), moves.GetWaves(), takes, needs)
	}
	return t
}

func needFlags(moves *v1.ModelMoves) []string {
	return slice.Map(moves.GetNeeds(), func(need string) string { return NeedFlag(moves.GetEndedServices(), need) })
}
