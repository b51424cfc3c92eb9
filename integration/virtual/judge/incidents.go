package judge

import (
	"slices"
	"time"
)

// Each time in which clients fail lies in an incident, or in a time that Roster calls unknown. A calm
// cluster has no incident.

// Incident is a fault or a time without a leader, as Roster tells it at the end of a run.
type Incident struct {
	// End is zero if it is not over.
	Start, End time.Time
	// Unknown means that it is a time without a leader.
	Unknown bool
	Periods []Period
	// Lags is true if it is not over, and has changed so often that its last period may be minutes old.
	Lags bool
	// BeforeSteps means that it was over before the first step of the story.
	BeforeSteps bool
	Text        string
}

func (i Incident) covers(at time.Time) bool {
	isOver := !i.End.IsZero() && at.After(i.End)
	return !isOver && !at.Before(i.Start)
}

// longElection is the time without a leader that Roster must call unknown.
const longElection = 20 * time.Second

// mustRecord judges the incidents beside a failure.
func (c *checker) mustRecord(f failure, more []ground) {
	c.tally.Cases[RuleIncidents]++
	c.hasFailed = true
	if slices.ContainsFunc(c.h.Incidents, func(i Incident) bool { return i.covers(c.now) }) {
		return
	}
	type unrecorded struct{ key any }
	grounds := c.timeToNotice(c.since(unrecorded{f.key}), f.service, f.nodes...)
	if !c.excused(slices.Concat(grounds, more, []ground{c.members(), c.wrongClock, c.noIncidents})...) {
		c.breaks(RuleIncidents, f.cause, "no incident has the last %s, and %s", c.lasted(unrecorded{f.key}), f.text)
	}
}

type incidentState struct {
	effectState
	// hasFailed is true once any client has failed.
	hasFailed   bool
	noIncidents ground
	// untoldGap is the length of the present time without a leader, if no incident has it.
	untoldGap time.Duration
}

func (c *checker) incidents() {
	c.noIncidents = c.while(OldSchema, RuleIncidents, c.look.NoIncidents)
	type leaderless struct{}
	isUnknown := func(i Incident) bool { return i.Unknown && i.covers(c.now) }
	if !c.look.Leader && !c.look.Restoring && c.lasted(leaderless{}) > longElection && !slices.ContainsFunc(c.h.Incidents, isUnknown) {
		c.untoldGap = c.lasted(leaderless{})
	}
	if c.look.Leader && c.untoldGap > 0 { // this leader records that time, by its own clock
		if !c.excused(c.wrongClock, c.noIncidents) {
			c.breaks(RuleIncidents, "no-leader", "no member has led for %s, and that time is not called unknown", c.untoldGap)
		}
		c.untoldGap = 0
	}
}

// invented judges the incidents that were over before the first step, and the gaps of a run without faults.
func (c *checker) invented() {
	wasCalm := !c.hasFailed && !c.restored && len(c.faultAt) == 0
	for _, i := range c.h.Incidents {
		hadLeader := i.Unknown && c.leaderlessAt.Before(i.Start)
		if wasCalm && hadLeader || i.BeforeSteps {
			c.breaks(RuleIncidents, "false-alarm", "nothing has failed, and there is the incident %s", i.Text)
		}
	}
	c.lengths()
}
