package topology

import (
	"fmt"
	"time"

	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

// Limits for the durations in the policy.
const (
	// minDownAfter is three heartbeats. With a lower value, one late packet
	// could mark a node as down.
	minDownAfter    = 6 * time.Second
	maxDownAfter    = time.Hour
	maxReplaceAfter = 7 * 24 * time.Hour
	minReturnAfter  = time.Second
	maxReturnAfter  = 24 * time.Hour
	minSafeModeMax  = time.Minute
	maxSafeModeMax  = 24 * time.Hour
	maxDrainDelay   = time.Hour
	minBake         = 0
	maxBake         = 24 * time.Hour
)

func (f *findings) policy(p *v1.Policy) {
	if p == nil {
		return
	}
	at := path{"policy"}
	share := func(key string, percent *v1.Percent) {
		if percent != nil && (percent.GetValue() < 1 || percent.GetValue() > 100) {
			f.Add(ruleShare, at.To(key), fmt.Sprintf("%d%% is out of range", percent.GetValue()), "write one from 1% to 100%")
		}
	}
	share("max_moving", p.GetMaxMoving())
	share("safe_mode_above", p.GetSafeModeAbove())
	f.enumValue(p.GetRepair(), at.To("repair"))
	f.enumValue(p.GetRebalance(), at.To("rebalance"))
	f.replaceAfterDown(p, at)
	f.duration(ruleReturnAfter, at.To("return_after"), "return_after", p.GetReturnAfter(), minReturnAfter, maxReturnAfter)
	f.duration(ruleSafeModeMax, at.To("safe_mode_max"), "safe_mode_max", p.GetSafeModeMax(), minSafeModeMax, maxSafeModeMax)
	f.duration(ruleDrainDelay, at.To("drain_delay"), "drain_delay", p.GetDrainDelay(), 0, maxDrainDelay)
	if r := p.GetRollout(); r != nil {
		f.rollout(r, at.To("rollout"))
	}
}

// replaceAfterDown checks both times. It reports a replace_after that is shorter than down_after,
// even if one of them is a default. A node must be down before its slot can go
// to another node.
func (f *findings) replaceAfterDown(p *v1.Policy, at path) {
	whole := &v1.Policy{DownAfter: p.GetDownAfter(), ReplaceAfter: p.GetReplaceAfter()}
	completePolicy(whole)
	down, replace := whole.GetDownAfter().AsDuration(), whole.GetReplaceAfter().AsDuration()
	before := len(f.Findings)
	if !f.duration(ruleDownAfter, at.To("down_after"), "down_after (at least three heartbeats of 2s)", p.GetDownAfter(), minDownAfter, maxDownAfter) {
		f.Findings[before].Fix = durationFix(minDownAfter, min(max(replace, minDownAfter), maxDownAfter)) + ", and not above replace_after"
	}
	if !f.duration(ruleReplaceAfter, at.To("replace_after"), "replace_after", p.GetReplaceAfter(), minDownAfter, maxReplaceAfter) {
		f.Findings[len(f.Findings)-1].Fix = durationFix(min(max(down, minDownAfter), maxDownAfter), maxReplaceAfter) + ", and not below down_after"
	}
	if len(f.Findings) > before || replace >= down {
		return
	}
	at, byDefault := at.To("replace_after"), ""
	if p.ReplaceAfter == nil {
		at, byDefault = path{"policy", "down_after"}, ", its default,"
	}
	f.Add(ruleReplaceAfter, at, fmt.Sprintf("replace_after (%s)%s is shorter than down_after (%s)", duration.Text(replace), byDefault, duration.Text(down)),
		"a slot is given away only after its node is down: write a longer replace_after")
}

// rollout checks the canary settings. A canary of 0 is allowed: it turns the
// canary off while the other settings stay in the file.
func (f *findings) rollout(r *v1.RolloutPolicy, at path) {
	if r.GetCanary() > maxCanary {
		f.Add(ruleCanary, at.To("canary"), fmt.Sprintf("a canary of %d nodes in each pool is out of range", r.GetCanary()), fmt.Sprintf("write one from 0 to %d; 1 is usual, 0 is none", maxCanary))
	}
	f.duration(ruleBake, at.To("bake"), "bake", r.GetBake(), minBake, maxBake)
	f.enumValue(r.GetOnFail(), at.To("on_fail"))
}

// survives checks the promised losses against their limits, such as maxLostNodes. With
// thousands of nodes, there are too many combinations of three lost nodes to check. Very
// few clusters keep their floors after the loss of two regions.
func (f *findings) survives(s *v1.Survives) {
	at := path{"survives"}
	for _, bound := range []struct {
		key        string
		have, most uint32
	}{
		{"nodes", s.GetNodes(), maxLostNodes}, {"zones", s.GetZones(), maxLostPlaces},
		{"regions", s.GetRegions(), maxLostPlaces}, {"members", s.GetMembers(), maxLostMembers},
	} {
		if bound.have > bound.most {
			f.Add(ruleSurvives, at.To(bound.key), fmt.Sprintf("a promise to survive the loss of %d %s cannot be checked", bound.have, bound.key), fmt.Sprintf("write %d at most", bound.most))
		}
	}
}
