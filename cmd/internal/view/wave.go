package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// waves writes one row for each node that a plan changes. If wide is true, it writes the moves of
// each wave instead.
func waves(out *strings.Builder, look Look, indent string, all []*v1.Wave, slots []*v1.Slot, wide bool) {
	if !wide {
		nodeChanges(out, look.forText(), indent, all, slots)
		return
	}
	for i, wave := range all {
		fmt.Fprintf(out, "%s%s\n", indent, look.Paint.Bold(fmt.Sprintf("Wave %d", i+1)))
		wideMoves(out, look, indent, rollout.WaveMoves(wave))
		readyTable(out, look, indent, wave.GetReady())
		out.WriteByte('\n')
	}
}

// GroupBy groups items with the same key, in the order of each group's first item.
func GroupBy[T any, K comparable](items []T, key func(T) K) (groups [][]T) {
	at := map[K]int{}
	for _, item := range items {
		k := key(item)
		i, known := at[k]
		if !known {
			i = len(groups)
			at[k] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}

// Fold returns a short text for many ids, such as `node-1 … node-40, 40 nodes`.
func Fold(all []string) string {
	if len(all) == 1 {
		return all[0]
	}
	all = slices.SortedFunc(slices.Values(all), placement.Compare)
	return fmt.Sprintf("%s … %s, %s", all[0], all[len(all)-1], english.Count(len(all), "node"))
}

func wideMoves(out *strings.Builder, look Look, indent string, moves []*v1.Move) {
	t := look.table("ACTION", "SERVICE", "NODE", "POOL", "UP TO", "STEPS", "IF IT FAILS", "WHY")
	t.Indent = indent + "  "
	for _, m := range moves {
		upTo := word.None
		if d := m.GetTimeout(); d != nil {
			upTo = duration.Text(d.AsDuration())
		}
		t.Row(action(look, m), m.GetService(), m.GetNode(), word.Or(m.GetPool()), upTo,
			word.Or(strings.Join(reasons.Texts(m.GetSteps()), "; ")), word.Or(reasons.Text(m.GetRevert())), reasons.Text(m.GetReason()))
	}
	out.WriteString(t.String())
}

func readyTable(out *strings.Builder, look Look, indent string, ready []*v1.ReadyCount) {
	t := look.table("READY", ">AT ONCE", ">WHEN DONE", ">FLOOR")
	t.Indent = indent + "  "
	for _, r := range ready {
		style := look.floorStyle(min(r.GetCommitted(), r.GetSettled()), r.GetFloor())
		t.Row(Where(r.GetService(), r.GetPart()), table.Paint(style, r.GetCommitted()),
			table.Paint(style, r.GetSettled()), r.GetFloor())
	}
	out.WriteString(t.String())
}

// Where returns a service and, if it is not empty, the part of the cluster that
// is meant.
func Where(service, part string) string {
	if part == "" {
		return service
	}
	return service + " in " + part
}
