package replay

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"
)

// monday is the first moment of every trace.
var monday = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

// curve is the load of a service at a minute of the trace.
type curve func(minute float64) float64

// row is one value of a trace.
type row struct {
	Time            time.Time
	Service, Metric string
	Value           float64
}

func csvOf(rows []row) string {
	var text strings.Builder
	text.WriteString("time,service,metric,value\n")
	for _, r := range rows {
		fmt.Fprintf(&text, "%d,%s,%s,%v\n", r.Time.Unix(), r.Service, r.Metric, r.Value)
	}
	return text.String()
}

// rowsOf samples sessions of imap and connections of smtp-inbound once in each step.
func rowsOf(minutes, step float64, imap, smtp curve) (rows []row) {
	for m := 0.0; m <= minutes; m += step {
		at := monday.Add(time.Duration(m * float64(time.Minute)))
		rows = append(rows, row{Time: at, Service: "imap", Metric: "sessions", Value: imap(m)},
			row{Time: at, Service: "smtp-inbound", Metric: "connections", Value: smtp(m)})
	}
	return rows
}

func flat(load float64) curve { return func(float64) float64 { return load } }

// office rises from 7 to 10 o'clock on five days, dips at noon, and falls from 16 to 19 o'clock.
func office(night, peak float64) curve {
	return func(m float64) float64 {
		hour := math.Mod(m/60, 24)
		share := max(0, min(1, (hour-7)/3, (19-hour)/3)) - 0.2*max(0, 1-math.Abs(hour-12.5))
		if m >= 5*24*60 {
			share /= 5
		}
		return night + (peak-night)*share
	}
}

// wave adds a load from one minute to another.
func wave(base curve, from, to, more float64) curve {
	return func(m float64) float64 {
		if m >= from && m < to {
			return base(m) + more
		}
		return base(m)
	}
}

// noisy changes each sample by up to a share of it, with the same numbers in each run.
func noisy(base curve, share float64, seed uint64) curve {
	random := rand.New(rand.NewPCG(seed, 0))
	return func(m float64) float64 { return base(m) * (1 + share*(2*random.Float64()-1)) }
}

// outcome has the figures that a replay and its baselines are compared by.
type outcome struct {
	changes                 int
	nodeMinutes, overloaded float64
}

// baseline is a pool under another rule, with as many free nodes as it asks for.
type baseline struct {
	service     string
	target      float64
	least, most int
	size        int
	starts      []time.Time // of the nodes that are not ready yet
	recommended []int       // in the last five minutes
}

// kubernetes follows the documented algorithm of the horizontal pod autoscaler with its defaults: every
// 15 s, a tolerance of 10 %, at most twice the size or four more, and the highest wish of five minutes.
func (b *baseline) kubernetes(now time.Time, load float64) {
	if now.Sub(monday)%(15*time.Second) != 0 {
		return
	}
	wish := b.size
	if ratio := load / (b.target * float64(b.size)); math.Abs(ratio-1) > 0.1 {
		wish = min(b.needs(load), max(2*b.size, b.size+4))
	}
	b.recommended = append(b.recommended[max(0, len(b.recommended)-20):], wish)
	for _, earlier := range b.recommended {
		wish = max(wish, min(earlier, b.size))
	}
	for ; b.size < wish; b.size++ {
		b.starts = append(b.starts, now)
	}
	b.size = wish
}

// ideal has the right size at each moment, as if it knew the future.
func (b *baseline) ideal(_ time.Time, load float64) { b.size = b.needs(load) }

func (b *baseline) needs(load float64) int {
	return min(b.most, max(b.least, int(math.Ceil(load/b.target))))
}

// play runs baselines over rows in steps of 5 s.
func play(rows []row, rule func(*baseline, time.Time, float64), pools ...baseline) (o outcome) {
	const step = 5 * time.Second
	loads, end := map[string]float64{}, rows[len(rows)-1].Time
	for k := range pools {
		pools[k].size = pools[k].least
	}
	for now := monday; now.Before(end); now = now.Add(step) {
		for ; !rows[0].Time.After(now); rows = rows[1:] {
			loads[rows[0].Service] = rows[0].Value
		}
		overloaded := false
		for k := range pools {
			b := &pools[k]
			before := b.size
			if rule(b, now, loads[b.service]); b.size != before {
				o.changes++
			}
			for len(b.starts) > 0 && now.Sub(b.starts[0]) >= startTime {
				b.starts = b.starts[1:]
			}
			o.nodeMinutes += float64(b.size) * step.Minutes()
			overloaded = overloaded || loads[b.service] > 1.1*b.target*float64(b.size-len(b.starts))
		}
		if overloaded {
			o.overloaded += step.Minutes()
		}
	}
	return o
}
