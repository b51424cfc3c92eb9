package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/internal/load/metric"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// top draws one load.
type top struct {
	Look
	load  *v1.Load
	chart Chart
	// metrics are the columns with figures.
	metrics []string
	// step is the longest step in the charts of a table, if it is known.
	step time.Duration
}

// Top returns the tables of `roster top`. If the terminal is too low for all nodes, it lists the
// busiest.
func Top(look Look, load *v1.Load, chart Chart) string {
	if len(load.GetServices()) == 0 {
		return "No node serves anything, so there is no load.\n"
	}
	t := top{Look: look, load: load, chart: chart.Fit(load), metrics: metric.Builtin()}
	for _, service := range load.GetServices() {
		t.metrics = append(t.metrics, slice.Map(service.GetSeries(), (*v1.Series).GetMetric)...)
	}
	slices.SortFunc(t.metrics, metric.Compare)
	t.metrics = slices.Compact(t.metrics)
	var out strings.Builder
	fmt.Fprintf(&out, "Load at %s. The history begins at %s.\n", word.Clock(load.GetTime()), word.Time(load.GetHistoryStartTime()))
	look.sentences(&out, "", append(t.unknown(), t.uneven()...))
	section(&out, t.services())
	section(&out, t.pools())
	rows := t.nodeRows()
	// An empty line, the header, the line about the rest, and the cursor need four lines.
	hidden := 0
	if room := max(0, look.Lines-look.height(out.String())-4); look.Lines > 0 && len(rows) > room+1 {
		slices.SortStableFunc(rows, func(a, b nodeRow) int { return cmp.Compare(b.drawn.GetValue(), a.drawn.GetValue()) })
		rows, hidden = rows[:room], len(rows)-room
	}
	section(&out, t.nodes(rows))
	if hidden > 0 {
		out.WriteString(look.Paint.Dim(fmt.Sprintf("and %s with less load; `roster top | less` lists all", english.Count(hidden, "more row"))) + "\n")
	}
	return out.String()
}

// WithWantedSizes returns a load in which each pool has the size that a status wants. For a pool without
// `scale`, members send the number of its nodes, which includes stand-ins and omits empty slots.
func WithWantedSizes(load *v1.Load, s *v1.Status) *v1.Load {
	load = proto.CloneOf(load)
	pools := map[string]int{}
	for _, p := range load.GetPools() {
		for _, service := range p.GetServices() {
			pools[service]++
		}
	}
	for _, p := range load.GetPools() {
		own := slices.IndexFunc(p.GetServices(), func(service string) bool { return pools[service] == 1 })
		switch short := slice.Find(s.GetShortages(), (*v1.Shortage).GetPool, p.GetPool()); {
		case p.GetScale() != nil:
		case own >= 0:
			p.Size = Wanted(s.GetServices()[p.GetServices()[own]])
		case short != nil:
			p.Size = short.GetWanted()
		default:
			p.Size = uint32(len(slice.Filter(s.GetNodes(), func(n *v1.NodeStatus) bool { return slices.Contains(n.GetPools(), p.GetPool()) })))
		}
	}
	return load
}

// unknown returns sentences about the nodes whose load is not in the totals, or is not confirmed.
func (t top) unknown() (all []string) {
	silent := t.load.GetNodesWithoutFigures()
	if len(silent) > 0 {
		all = append(all, reasons.Text(reasons.New(reasons.NoFigures, "nodes", reasons.List(silent))))
	}
	for _, p := range t.load.GetPools() {
		lack := slices.DeleteFunc(slices.Clone(p.GetNodesWithoutMetric()), func(node string) bool {
			_, found := slices.BinarySearch(silent, node)
			return found
		})
		if len(lack) > 0 {
			all = append(all, reasons.Text(reasons.OfMissingMetric(p.GetPool(), p.GetScale().GetMetric(), lack)))
		}
		if p.GetCapped() != nil {
			all = append(all, reasons.Text(p.GetCapped()))
		}
	}
	return all
}

// chartHead names the step if a chart has few, since their averages hide peaks.
func (t top) chartHead() string {
	head := "LAST " + duration.Text(t.chart.Length.Round(time.Second))
	if t.chart.Length == time.Hour {
		head = "LAST HOUR"
	}
	switch {
	case t.step >= t.chart.Length && t.step > 0:
		return "AVERAGE OF " + head
	case t.step > t.chart.Length/4:
		return head + " (" + duration.Text(t.step) + " AVERAGES)"
	}
	return head
}

func (t top) narrow() bool { return t.Width > 0 && t.Width < 100 }

func (t top) draw(s *v1.Series) table.Styled {
	width := 20
	if t.narrow() {
		width = 12
	}
	return table.Paint(t.Paint.Note, t.chart.draw(s, t.load, width))
}

// figureTable returns a table with some columns, one for each metric, and the last ones.
func (t top) figureTable(first []string, last ...string) *table.Table {
	for _, name := range t.metrics {
		head := map[string]string{metric.Connections: "conn/s", metric.CPU: "cpu %"}[name]
		first = append(first, ">"+strings.ToUpper(cmp.Or(head, name)))
	}
	return t.table(append(first, last...)...)
}

// cells returns a row of a figureTable, without its last cells.
func (t top) cells(all []*v1.Series, first ...any) []any {
	for _, name := range t.metrics {
		first = append(first, valueText(seriesOf(all, name)))
	}
	return first
}

func seriesOf(all []*v1.Series, name string) *v1.Series {
	return slice.Find(all, (*v1.Series).GetMetric, name)
}

func valueText(s *v1.Series) string {
	if s == nil || s.Value == nil {
		return "-"
	}
	return figureText(s.GetValue())
}

// drawn returns the series for the chart of a row, or nil. Unless the operator chose a metric, it is
// that of the first pool with `scale` that fits the row, and else the first one that is known.
func (t top) drawn(all []*v1.Series, fits func(*v1.PoolLoad) bool) *v1.Series {
	if t.chart.Metric != "" || len(all) == 0 {
		return seriesOf(all, t.chart.Metric)
	}
	for _, p := range t.load.GetPools() {
		if s := seriesOf(all, p.GetScale().GetMetric()); s != nil && fits(p) {
			return s
		}
	}
	return all[0]
}

func (t top) services() *table.Table {
	rows := t.figureTable([]string{"SERVICE", ">NODES"}, t.chartHead())
	for _, s := range t.load.GetServices() {
		drawn := t.drawn(s.GetSeries(), func(p *v1.PoolLoad) bool { return slices.Contains(p.GetServices(), s.GetService()) })
		rows.Row(append(t.cells(s.GetSeries(), s.GetService(), s.GetReadyNodes()), t.draw(drawn))...)
	}
	return rows
}

// withChart returns the last columns or cells of a table. extra is there only if it is needed. On a narrow
// terminal it takes the place of the chart.
func withChart[T any](t top, needed bool, extra, chart T) []T {
	switch {
	case !needed:
		return []T{chart}
	case t.narrow():
		return []T{extra}
	}
	return []T{extra, chart}
}

func (t top) pools() *table.Table {
	namesFullest := slices.ContainsFunc(t.load.GetPools(), hidesFullNode)
	heads := []string{"POOL", "NODES", ">LOAD", "METRIC", ">PER NODE", ">TARGET", ">USED"}
	rows := t.table(append(heads, withChart(t, namesFullest, "FULLEST NODE", t.chartHead())...)...)
	for _, p := range t.load.GetPools() {
		nodes, drawn := fmt.Sprint(p.GetReadyNodes()), t.drawn(p.GetSeries(), func(other *v1.PoolLoad) bool { return other == p })
		if p.GetReadyNodes() != p.GetSize() {
			nodes += fmt.Sprintf(" of %d", p.GetSize())
		}
		scale := p.GetScale()
		if scale == nil {
			cells := []any{p.GetPool(), nodes, valueText(drawn), drawn.GetMetric(), "", "", ""}
			rows.Row(append(cells, withChart[any](t, namesFullest, "", t.draw(drawn))...)...)
			continue
		}
		load, perNode, used := seriesOf(p.GetSeries(), scale.GetMetric()), "-", table.Paint(nil, "-")
		if t.chart.Metric == "" {
			drawn = load
		}
		if load != nil && load.Value != nil && p.GetTotalTarget() > 0 {
			share := load.GetValue() / p.GetTotalTarget()
			perNode, used = figureText(share*scale.GetTarget()), table.Paint(t.usedStyle(share), percent(share))
		}
		fullest := table.Paint(nil, "")
		if hidesFullNode(p) {
			fullest = table.Paint(t.usedStyle(usedByFullest(p)), percent(usedByFullest(p))+" "+p.GetFullest().GetNode())
		}
		cells := []any{p.GetPool(), nodes, valueText(load), scale.GetMetric(), perNode, figureText(scale.GetTarget()), used}
		rows.Row(append(cells, withChart[any](t, namesFullest, fullest, t.draw(drawn))...)...)
	}
	return rows
}

// usedStyle returns the colour of a load, which is a share of its target.
func (t top) usedStyle(share float64) func(string) string {
	switch {
	case share > 1.1:
		return t.Paint.Bad
	case share > 1:
		return t.Paint.Warn
	}
	return t.Paint.Good
}

func percent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }

// nodeRow is one service of a node.
type nodeRow struct {
	node   string
	series []*v1.Series
	drawn  *v1.Series
}

func (t top) nodeRows() (rows []nodeRow) {
	byID := func(a, b *v1.NodeLoad) int { return placement.Compare(a.GetNode(), b.GetNode()) }
	for _, n := range slices.SortedFunc(slices.Values(t.load.GetNodes()), byID) {
		for rest := n.GetSeries(); len(rest) > 0; {
			count := 1
			for count < len(rest) && rest[count].GetService() == rest[0].GetService() {
				count++
			}
			own := rest[:count]
			rows = append(rows, nodeRow{n.GetNode(), own, t.drawn(own, func(p *v1.PoolLoad) bool { return p.GetPool() == own[0].GetPool() })})
			rest = rest[count:]
		}
	}
	return rows
}

func (t top) nodes(all []nodeRow) *table.Table {
	t.chart.Length = min(t.chart.Length, time.Hour) // the leader keeps no more of a node
	for _, r := range all {
		for _, span := range r.drawn.GetHistory() {
			t.step = max(t.step, span.GetStepDuration().AsDuration())
		}
	}
	isUneven := len(t.load.GetUneven()) > 0
	rows := t.figureTable([]string{"NODE", "POOL", "SERVICE"}, withChart(t, isUneven, ">SHARE", t.chartHead())...)
	for _, r := range all {
		cells := t.cells(r.series, r.node, word.Or(r.series[0].GetPool()), r.series[0].GetService())
		rows.Row(append(cells, withChart[any](t, isUneven, t.share(r), t.draw(r.drawn))...)...)
	}
	return rows
}
