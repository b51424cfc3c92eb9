package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

const (
	chartHeight  = 6
	chartColumns = 60
	// changesShown is how many size changes are listed without --wide.
	changesShown = 10
	chartTime    = "Jan 2 15:04"
)

// Replay returns the totals of a replay, a chart of each pool's size, and the changes.
func Replay(look Look, r *filev1.Replay, wide bool) string {
	var out strings.Builder
	start, end := r.GetStartTime().AsTime(), r.GetEndTime().AsTime()
	head := fmt.Sprintf("%s of load: %s, %s node-minutes, %s minutes overloaded", duration.Text(end.Sub(start).Round(time.Second)),
		english.Count(r.GetSizeChanges(), "size change"), figureText(r.GetNodeMinutes()), figureText(r.GetMinutesOverloaded()))
	out.WriteString(look.Paint.Bold(head) + "\n")
	look.forText().sentences(&out, "", reasons.Texts(r.GetNotices()))
	totals := look.table("POOL", "TARGET", "CHANGES", "NODE-MINUTES", "MINUTES OVERLOADED", "NODES MISSING")
	for _, pool := range r.GetPools() {
		if pool.GetMetric() != "" {
			totals.Row(pool.GetName(), english.Thousands(reasons.Exact(pool.GetTarget()))+" "+pool.GetMetric(), pool.GetSizeChanges(),
				figureText(pool.GetNodeMinutes()), figureText(pool.GetMinutesOverloaded()), pool.GetMostMissing())
		}
	}
	section(&out, totals)
	for _, pool := range r.GetPools() {
		fmt.Fprintf(&out, "\n%s\n", look.Paint.Bold("nodes of pool "+pool.GetName()))
		look.sizeChart(&out, pool, start, end)
	}
	look.sizeChanges(&out, r, wide)
	return out.String()
}

func figureText(value float64) string { return english.Thousands(reasons.Decimal(value)) }

// largestSizes returns a pool's largest size in each column of the chart.
func largestSizes(pool *filev1.ReplayPool, start, end time.Time) []uint32 {
	column := func(at time.Time) int {
		return min(int(float64(at.Sub(start))/float64(end.Sub(start))*chartColumns), chartColumns-1)
	}
	largest := make([]uint32, chartColumns)
	for i, s := range pool.GetSizes() {
		until := end
		if i+1 < len(pool.GetSizes()) {
			until = pool.GetSizes()[i+1].GetTime().AsTime().Add(-time.Second)
		}
		for x := column(s.GetTime().AsTime()); x <= column(until); x++ {
			largest[x] = max(largest[x], s.GetSize())
		}
	}
	return largest
}

// eighths are the bars from an empty cell to a full one.
var eighths = []rune(" ▁▂▃▄▅▆▇█")

func (l Look) sizeChart(out *strings.Builder, pool *filev1.ReplayPool, start, end time.Time) {
	sizes := largestSizes(pool, start, end)
	most := max(1, int(slices.Max(sizes)))
	perRow := (most + chartHeight - 1) / chartHeight
	for row := (most + perRow - 1) / perRow; row > 0; row-- {
		bars := make([]rune, len(sizes))
		for x, size := range sizes {
			bars[x] = eighths[min(8, max(0, (int(size)-(row-1)*perRow)*8/perRow))]
		}
		fmt.Fprintf(out, "%s%s\n", l.Paint.Dim(fmt.Sprintf("%6d │", row*perRow)), l.Paint.Note(strings.TrimRight(string(bars), " ")))
	}
	if peaks := pool.GetPeaks(); len(peaks) > 0 && slices.Max(peaks) > 0 {
		bars, peak := make([]rune, len(peaks)), slices.Max(peaks)
		for x, load := range peaks {
			bars[x] = eighths[1+int(load/peak*7+0.5)]
		}
		fmt.Fprintf(out, "%s%s up to %s\n", l.Paint.Dim("  load │"), string(bars), figureText(peak))
	}
	first := start.Format(chartTime)
	fmt.Fprintf(out, "%s\n", l.Paint.Dim(fmt.Sprintf("        %s%*s", first, chartColumns-len(first), end.Format(chartTime)+" UTC")))
}

func (l Look) sizeChanges(out *strings.Builder, r *filev1.Replay, wide bool) {
	type change struct {
		pool     string
		from, to *filev1.ReplaySize
	}
	var all []change
	for _, pool := range r.GetPools() {
		for i := 1; i < len(pool.GetSizes()) && pool.GetMetric() != ""; i++ {
			all = append(all, change{pool.GetName(), pool.GetSizes()[i-1], pool.GetSizes()[i]})
		}
	}
	slices.SortStableFunc(all, func(a, b change) int { return a.to.GetTime().AsTime().Compare(b.to.GetTime().AsTime()) })
	shown := all
	if !wide {
		shown = all[:min(len(all), changesShown)]
	}
	t := l.table("TIME", "POOL", "NODES", "BECAUSE")
	for _, c := range shown {
		t.Row(c.to.GetTime().AsTime().Format(chartTime+":05"), c.pool, fmt.Sprintf("%d → %d", c.from.GetSize(), c.to.GetSize()), reasons.Text(c.to.GetReason()))
	}
	section(out, t)
	if len(shown) < len(all) {
		fmt.Fprintf(out, "%s\n", l.Paint.Dim(fmt.Sprintf("and %d more; --wide lists all", len(all)-len(shown))))
	}
}
