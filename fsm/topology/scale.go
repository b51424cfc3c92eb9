package topology

import (
	"fmt"
	"slices"
	"time"

	"roster/internal/load/metric"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// Limits of a pool's `scale`.
const (
	minTarget, maxTarget           = 0.001, 1e12
	minShrinkAfter, maxShrinkAfter = 10 * time.Second, 24 * time.Hour
)

// scale checks the size of a pool that follows its load.
func (f *findings) scale(pool *v1.Pool, of path) {
	s, at := pool.GetScale(), of.To("scale")
	if pool.GetShared() {
		f.Add(ruleSharedSize, at, fmt.Sprintf("%s is shared: its nodes carry the load of other pools too, so it cannot scale", poolTitle(pool)), "write `count` or `all: true` instead, or remove `shared`")
	}
	if pool.Min != nil {
		f.Add(ruleMin, of.To("min"), fmt.Sprintf("%s has `min` beside `scale`", poolTitle(pool)), "move `min` into `scale`")
	}
	f.metric(s.GetMetric(), at.To("metric"))
	f.target(pool, at.To("target"))
	switch {
	case s.Min != nil && s.GetMin() < 1:
		f.Add(ruleScale, at.To("min"), "a pool without nodes has no figures, so it could never grow", "write a min of at least 1")
	case s.GetMax() < 1 || s.GetMax() > maxNodes:
		f.Add(ruleScale, at.To("max"), fmt.Sprintf("%s needs a max from 1 to %d", poolTitle(pool), maxNodes), fmt.Sprintf("write the most nodes that it may have, as `max: %d`", min(max(6, s.GetMin()), maxNodes)))
	case s.GetMin() > s.GetMax():
		f.Add(ruleScale, at.To("min"), fmt.Sprintf("%s has a min of %d, but a max of only %d", poolTitle(pool), s.GetMin(), s.GetMax()), "raise max or lower min")
	}
	if d := s.GetShrinkAfter(); d != nil && (d.AsDuration() < minShrinkAfter || d.AsDuration() > maxShrinkAfter) {
		f.Add(ruleScale, at.To("shrink_after"), "shrink_after is out of range", "write a time from 10s to 24h")
	}
}

func (f *findings) target(pool *v1.Pool, at path) {
	switch target := pool.GetScale().GetTarget(); {
	case pool.GetScale().GetMetric() == metric.CPU && !(target >= 1 && target <= 90):
		f.Add(ruleScale, at, "the target for cpu is a percentage from 1 to 90", "write `target: 60` for 60 % of a host's processors")
	case !(target >= minTarget && target <= maxTarget):
		f.Add(ruleScale, at, fmt.Sprintf("%s needs a target from 0.001 to a trillion", poolTitle(pool)), "write the load of one node of capacity 100, as `target: 2000`")
	}
}

// metric checks the name of a metric.
func (f *findings) metric(name string, at path) {
	if name == "" {
		f.Add(ruleScale, at, "scale needs a metric", "write "+english.Or(metric.Builtin())+", or a name from the agents' configs")
		return
	}
	if !slices.Contains(metric.Builtin(), name) {
		f.check(ruleScale, at, name, metric.Check)
	}
}
