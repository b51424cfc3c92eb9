package view

import (
	"slices"

	"roster/cmd/internal/table"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// allShares returns the nodes of uneven sessions, the fullest first.
func allShares(u *v1.UnevenSessions) []*v1.SessionShare {
	below := slices.Clone(u.GetBelow())
	slices.Reverse(below)
	return slices.Concat(u.GetAbove(), u.GetBetween(), below)
}

// shareCell returns the share of a node, with a mark if the node is far above it.
func shareCell(look Look, u *v1.UnevenSessions, s *v1.SessionShare) table.Styled {
	text := figureText(float64(s.GetShare()))
	if slices.Contains(u.GetAbove(), s) {
		return table.Paint(look.Paint.Warn, "over "+text)
	}
	return table.Paint(nil, text)
}

// shares returns a table with the sessions and the share of each node.
func shares(look Look, u *v1.UnevenSessions) *table.Table {
	t := look.table("NODE", ">SESSIONS", ">SHARE")
	for _, s := range allShares(u) {
		t.Row(s.GetNode(), figureText(float64(s.GetSessions())), shareCell(look, u, s))
	}
	return t
}

// uneven returns sentences about the nodes that have too much of the load.
func (t top) uneven() (all []string) {
	for _, p := range t.load.GetPools() {
		if p.GetOverloaded() != nil {
			all = append(all, reasons.Text(p.GetOverloaded()))
		}
	}
	for _, u := range t.load.GetUneven() {
		all = append(all, reasons.Text(u.GetCause())+"; "+reasons.Text(u.GetRemedy()))
	}
	return all
}

// share returns the cell with the share of a row. It is empty unless the sessions of its service are uneven.
func (t top) share(r nodeRow) table.Styled {
	for _, u := range t.load.GetUneven() {
		if u.GetService() != r.series[0].GetService() {
			continue
		}
		if s := slice.Find(allShares(u), (*v1.SessionShare).GetNode, r.node); s != nil {
			return shareCell(t.Look, u, s)
		}
	}
	return table.Paint(nil, "")
}

// usedByFullest returns the part of its target that the fullest node of a pool carries, or 0.
func usedByFullest(p *v1.PoolLoad) float64 {
	if p.GetFullest().GetTarget() == 0 {
		return 0
	}
	return p.GetFullest().GetLoad() / p.GetFullest().GetTarget()
}

// hidesFullNode reports whether a node of a pool is above its target, and well above the pool's mean.
func hidesFullNode(p *v1.PoolLoad) bool {
	mean := seriesOf(p.GetSeries(), p.GetScale().GetMetric()).GetValue() / p.GetTotalTarget()
	return usedByFullest(p) > max(1, 1.05*mean)
}
