package judge

import (
	"slices"
	"time"
)

// The replacement of a deaf process ends sessions. So it happens once for an outage, on one node of a store
// at a time, and only while the operator allows repairs.

type replacementState struct {
	// deafened has the services that were not replaced since their last outage.
	deafened []Start
	// replacing has the replacements that run.
	replacing []Fact
}

func (c *checker) replacement(f Fact) {
	s := Start{f.Node, f.Service}
	switch f.Kind {
	case Deafened:
		c.deafened = append(c.deafened, s)
	case Replaces:
		c.replacesOnce(f)
		c.mayReplace(s)
		c.deafened = slices.DeleteFunc(c.deafened, func(other Start) bool { return other == s })
		c.replacing = append(c.replacing, f)
	default:
		c.replacing = slices.DeleteFunc(c.replacing, func(other Fact) bool { return other.Node == f.Node })
	}
}

func (c *checker) replacesOnce(f Fact) {
	if !slices.Contains(c.deafened, Start{f.Node, f.Service}) {
		c.breaks(RuleProgress, "replaced-again", "%s replaces its process without a new outage", f.Node)
	}
	for _, other := range c.replacing {
		if other.Node != f.Node && other.Store == f.Store {
			c.breaks(RuleWork, "two-replacements", "%s and %s replace their processes at once", other.Node, f.Node)
		}
	}
}

func (c *checker) mayReplace(s Start) {
	known := func(since time.Time) bool { return !since.IsZero() && !c.excused(ground{Notice, since}, c.wrongClock) }
	if known(c.frozenSince(s)) {
		c.breaks(RuleConsent, "replaced-under-a-freeze", "%s replaces its process under a freeze", s.Node)
	}
	if c.topology.Repair != Auto && !c.excused(ground{Notice, c.changedAt}) {
		c.breaks(RuleConsent, "replaced-without-approval", "%s replaces its process, although repairs are not automatic", s.Node)
	}
	if known(c.safeModeSince()) {
		c.breaks(RuleSafeMode, "replaces", "%s replaces its process in safe mode", s.Node)
	}
}
