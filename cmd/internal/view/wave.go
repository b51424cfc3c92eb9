package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mostMoves is the largest number of moves of a wave that are listed one by
// one. If there are more, equal moves share a line.
const mostMoves = 40

// waves writes one table for each wave of a plan.
func waves(out *strings.Builder, look Look, indent string, all []*v1.Wave, wide bool) {
	for i, wave := range all {
		fmt.Fprintf(out, "%s%s\n", indent, look.Paint.Bold(fmt.Sprintf("Wave %d", i+1)))
		if wide {
			wideMoves(out, look, indent, rollout.WaveMoves(wave))
			readyTable(out, look, indent, wave.GetReady())
		} else {
			shortMoves(out, look, indent, rollout.WaveMoves(wave))
			readyLine(out, look, indent, wave)
		}
		out.WriteByte('\n')
	}
}

func shortMoves(out *strings.Builder, look Look, indent string, moves []*v1.Move) {
	t := look.table("ACTION", "SERVICE", "NODE", "POOL", "WHY")
	t.Indent = indent + "  "
	for _, same := range groupMoves(moves) {
		m, nodes := same[0], slice.Map(same, (*v1.Move).GetNode)
		why := reasons.Text(m.GetReason())
		if len(same) > 1 {
			why += " (and so on: --wide tells of each)"
		}
		t.Row(action(look, m), m.GetService(), Fold(nodes), word.Or(m.GetPool()), why)
	}
	out.WriteString(t.String())
}

// groupMoves groups moves that differ only by their node, if there are more than
// mostMoves.
func groupMoves(moves []*v1.Move) [][]*v1.Move {
	if len(moves) <= mostMoves {
		return slices.Collect(slices.Chunk(moves, 1))
	}
	type kind struct {
		service, pool string
		action        v1.Action
		standIn       bool
	}
	return GroupBy(moves, func(m *v1.Move) kind { return kind{m.GetService(), m.GetPool(), m.GetAction(), m.GetStandIn()} })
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

// readyLine writes how many nodes are ready after a wave, for the services that
// the wave changes.
func readyLine(out *strings.Builder, look Look, indent string, wave *v1.Wave) {
	touched, takes := map[string]bool{}, map[string]bool{}
	for _, m := range wave.GetMoves() {
		touched[m.GetService()] = true
		if m.GetAction() == v1.Action_ACTION_DRAIN || m.GetAction() == v1.Action_ACTION_STOP {
			takes[m.GetService()] = true
		}
	}
	var parts []string
	for _, r := range wave.GetReady() {
		// Omit a part of a service if the wave does not change its count and
		// takes nothing from a part that is at its floor.
		stays := r.GetCommitted() == r.GetSettled() && (r.GetCommitted() > r.GetFloor() || r.GetCommitted() == r.GetFloor() && !takes[r.GetService()])
		if !touched[r.GetService()] || r.GetPart() != "" && stays {
			continue
		}
		count := fmt.Sprint(r.GetCommitted())
		if r.GetSettled() != r.GetCommitted() {
			count += fmt.Sprintf(" → %d", r.GetSettled())
		}
		text := Where(r.GetService(), r.GetPart()) + " " + count
		if r.GetFloor() > 0 {
			text += fmt.Sprintf(" (floor %d)", r.GetFloor())
		}
		if min(r.GetCommitted(), r.GetSettled()) < r.GetFloor() {
			text = look.Paint.Bad(text)
		}
		parts = append(parts, text)
	}
	for i := range len(parts) - 1 {
		parts[i] += ","
	}
	if len(parts) > 0 {
		look.flow(out, indent+"  ready: ", parts, " ")
	}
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
