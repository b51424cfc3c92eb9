// Package replay plays recorded load against a topology, with the leader's decision function and
// planner. Load spreads over the ready nodes by their capacity. The package is pure: it must not
// know a clock, files, or a live cluster. Begin reading at [Run].
package replay

import (
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/whatif"
	"roster/internal/load/loadfile"
	"roster/internal/load/metric"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
	"roster/server/moment"
)

// Errors of Run.
var (
	ErrNoScale = errors.New("no pool of the topology has `scale`")
	ErrNoRows  = errors.New("the file has no rows for a pool with `scale`")
)

// parts is the number of ReplayPool.peaks.
const parts = 60

// run is a replay in progress. k is the number of a pool in the cluster's Sizes.
type run struct {
	*cluster
	scaler scale.Scaler
	result *filev1.Replay
	rules  []*v1.Pool
	pools  []*filev1.ReplayPool
	values map[loadfile.Name]float64
	// demands, loads and carried hold until a row or a node changes. carried is the target of a pool's ready nodes.
	demands        []scale.Demand
	loads, carried []float64
}

// Run replays a load from its start to its end. c is a cluster in which its topology is rolled
// out. progress gets the share of the time that is done; if it returns an error, Run returns that.
func Run(c *whatif.Cluster, load *loadfile.Load, progress func(done float64) error) (*filev1.Replay, error) {
	if len(c.Sizes) == 0 {
		return nil, ErrNoScale
	}
	start, end := load.Start, load.End
	r := newRun(newCluster(c, start), start, end)
	series, notices, err := followed(load, r.Topology, r.rules)
	if err != nil {
		return nil, err
	}
	r.result.Notices = notices
	decision, version := start, int64(-1)
	partOf := func(at time.Time) int { return min(int(float64(at.Sub(start))/float64(end.Sub(start))*parts), parts-1) }
	for now := start; now.Before(end); {
		changed, next := r.takeSamples(series, now, end)
		if r.Now = now; now.Equal(decision) {
			if err := r.advance(); err != nil {
				return nil, err
			}
		}
		if changed || version != r.version {
			r.spread()
			version = r.version
		}
		if now.Equal(decision) {
			if err := errors.Join(r.decide(), progress(float64(now.Sub(start))/float64(end.Sub(start)))); err != nil {
				return nil, err
			}
			decision = now.Add(scale.Every)
		}
		next = moment.Earlier(next, decision)
		r.count(next.Sub(now), partOf(now), partOf(next.Add(-time.Millisecond)))
		now = next
	}
	r.finish()
	return r.result, nil
}

func newRun(c *cluster, start, end time.Time) *run {
	n := len(c.Sizes)
	r := &run{
		cluster: c, values: map[loadfile.Name]float64{}, rules: make([]*v1.Pool, n), pools: make([]*filev1.ReplayPool, n),
		demands: make([]scale.Demand, n), loads: make([]float64, n), carried: make([]float64, n),
		result: &filev1.Replay{StartTime: timestamppb.New(start), EndTime: timestamppb.New(end)},
	}
	for _, rule := range c.Topology.GetPools() {
		pool := &filev1.ReplayPool{Name: rule.GetName(), Metric: rule.GetScale().GetMetric(), Target: rule.GetScale().GetTarget()}
		r.result.Pools = append(r.result.Pools, pool)
		if k := slices.IndexFunc(c.Sizes, func(s *v1.PoolSize) bool { return s.GetPool() == rule.GetName() }); k >= 0 {
			r.rules[k], r.pools[k], pool.Peaks = rule, pool, make([]float64, parts)
			r.note(pool, c.Sizes[k].GetSize(), c.Sizes[k].GetReason())
		}
	}
	return r
}

// takeSamples sets the values for a moment, and removes their samples from the series. next is the
// time of the next sample, or end.
func (r *run) takeSamples(series []loadfile.Series, now, end time.Time) (changed bool, next time.Time) {
	next = end
	for i := range series {
		s := &series[i]
		for ; len(s.Samples) > 0 && !s.Samples[0].Time().After(now); s.Samples = s.Samples[1:] {
			r.values[s.Name], changed = s.Samples[0].Value, true
		}
		if len(s.Samples) > 0 {
			next = moment.Earlier(next, s.Samples[0].Time())
		}
	}
	return changed, next
}

// spread divides the load of each service among its ready nodes.
func (r *run) spread() {
	for k, rule := range r.rules {
		load, known, name := 0.0, false, rule.GetScale().GetMetric()
		for _, service := range rule.GetServices() {
			value, there := r.values[loadfile.Name{Service: service, Metric: name}]
			known = known || there
			if r.weights[service] == 0 {
				continue
			}
			if value *= r.poolWeights[[2]string{rule.GetName(), service}] / r.weights[service]; name == metric.CPU || name == metric.Queue {
				load = max(load, value) // they belong to a daemon, see metric.Sum
			} else {
				load += value
			}
		}
		weight := 0.0
		for _, w := range r.ready[rule.GetName()] {
			weight += w
		}
		shares := make([]scale.Share, 0, len(r.ready[rule.GetName()]))
		for _, w := range r.ready[rule.GetName()] {
			shares = append(shares, scale.Share{Load: load * w / weight, Weight: w})
		}
		r.demands[k], r.loads[k], r.carried[k] = scale.Sum(shares, rule.GetScale().GetTarget()), load, weight*rule.GetScale().GetTarget()
		r.demands[k].Complete = r.demands[k].Complete && known && !r.moving[rule.GetName()]
	}
}

func (r *run) decide() error {
	changed, err := r.scaler.Decide(scale.Input{
		Now: r.Now, Topology: r.Topology, Sizes: r.Sizes, Demands: r.demands, Version: [2]int64{r.version},
		Cluster: func() *whatif.Cluster { return new(*r.Cluster) },
	})
	if err != nil || len(changed) == 0 {
		return err
	}
	r.Sizes = slices.Clone(r.Sizes)
	for _, next := range changed {
		k := slices.IndexFunc(r.Sizes, func(s *v1.PoolSize) bool { return s.GetPool() == next.GetPool() })
		if next.GetSize() != r.Sizes[k].GetSize() {
			r.target = nil
		}
		r.Sizes[k], r.pools[k].MostMissing = next, max(r.pools[k].GetMostMissing(), next.GetMissing())
		r.note(r.pools[k], next.GetSize(), next.GetReason())
	}
	return r.advance()
}

// note adds a size to the result, if it is new.
func (r *run) note(pool *filev1.ReplayPool, size uint32, reason *v1.Reason) {
	if n := len(pool.GetSizes()); n == 0 || pool.GetSizes()[n-1].GetSize() != size {
		pool.Sizes = append(pool.Sizes, &filev1.ReplaySize{Time: timestamppb.New(r.Now), Size: size, Reason: reason})
	}
}

// count adds a time in which nothing changes to the result. It lasts from one part of the peaks to another.
func (r *run) count(length time.Duration, first, last int) {
	overloaded := false
	for k, pool := range r.pools {
		pool.NodeMinutes += float64(r.Sizes[k].GetSize()) * length.Minutes()
		for part := first; part <= last; part++ {
			pool.Peaks[part] = max(pool.Peaks[part], r.loads[k])
		}
		if r.loads[k] > scale.Overloaded*r.carried[k]*(1+1e-9) {
			pool.MinutesOverloaded, overloaded = pool.MinutesOverloaded+length.Minutes(), true
		}
	}
	if overloaded {
		r.result.MinutesOverloaded += length.Minutes()
	}
	for at, pool := range r.result.GetPools() {
		if pool.GetMetric() == "" {
			r.note(pool, r.target.Sizes[at].Got, nil)
		}
	}
}

func (r *run) finish() {
	round := func(minutes *float64) { *minutes = float64(int64(*minutes*100+0.5)) / 100 }
	for _, pool := range r.pools {
		pool.SizeChanges = uint32(len(pool.GetSizes()) - 1)
		r.result.SizeChanges += pool.GetSizeChanges()
		r.result.NodeMinutes += pool.GetNodeMinutes()
		round(&pool.NodeMinutes)
		round(&pool.MinutesOverloaded)
	}
	round(&r.result.NodeMinutes)
	round(&r.result.MinutesOverloaded)
}
