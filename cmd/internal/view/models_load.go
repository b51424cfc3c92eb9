package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/internal/load/metric"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// busiestNodes writes the load of each model's busiest node. Without any figure, it writes nothing.
func busiestNodes(out *strings.Builder, look Look, models []*v1.ModelComparison, load []*v1.ServiceTotal, fromFile bool) {
	if len(load) == 0 {
		return
	}
	title := "Load of the busiest node, with the present figures"
	if fromFile {
		title = "Load of the busiest node, with each service at its peak"
	}
	t := look.table("MODEL", ">SESSIONS", ">CONNECTIONS A SECOND")
	var notes []string
	for _, m := range models {
		row := []any{m.GetModel()}
		for _, name := range metric.OfClients() {
			busiest := slice.Find(m.GetBusiest(), (*v1.BusiestNode).GetMetric, name)
			row = append(row, busiestText(busiest))
			unknown := busiest.GetUnknownServices()
			note := fmt.Sprintf("the %s of %s are unknown", name, english.And(unknown))
			if len(unknown) > 0 && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
		t.Row(row...)
	}
	if unused := withoutPreset(load, models[0]); len(unused) > 0 {
		const most = 8
		notes = append(notes, "the load of "+english.Some(unused, most)+" is left out, because the presets have no such service")
	}
	out.WriteString("\n" + look.Paint.Bold(title) + "\n" + t.String())
	look.sentences(out, "", notes)
}

func busiestText(busiest *v1.BusiestNode) string {
	if busiest == nil {
		return "unknown"
	}
	text := valueText(&v1.Series{Metric: busiest.GetMetric(), Value: new(busiest.GetValue())})
	if len(busiest.GetUnknownServices()) > 0 {
		return "at least " + text
	}
	return text
}

// withoutPreset returns the services that have a load, and that a model lacks.
func withoutPreset(load []*v1.ServiceTotal, model *v1.ModelComparison) (services []string) {
	for _, total := range load {
		if slice.Find(model.GetServices(), (*v1.ServiceNodes).GetService, total.GetService()) == nil {
			services = append(services, total.GetService())
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}
