package judge

import (
	"slices"
	"time"
)

// The periods of incidents have the effect and the length of what clients suffered.

// Period is a time for which an incident states one effect.
type Period struct {
	// End is zero while it lasts.
	Start, End time.Time
	Effect
	// Length is how long the effect is said to have lasted. It is less than the whole time if the period
	// stands for several.
	Length time.Duration
	// Others are the effects on other users, at some time in the period.
	Others []Effect
}

func (p Period) covers(at time.Time) bool { return Incident{Start: p.Start, End: p.End}.covers(at) }

// moment is what was true at one observation.
type moment struct {
	at time.Time
	// worst has the harm of each service on any path, and suffered the worst one on Roster's own.
	worst    map[string]Harm
	suffered Harm
	// misled is true if Roster may take the facts for a failure.
	misled bool
}

func (c *checker) momentOf(worst map[string]Harm, all []suffering) moment {
	m := moment{at: c.now, worst: worst, misled: c.look.misleads() || c.holdsNow(c.members()) || c.quotesOutside()}
	for _, s := range all {
		m.suffered = max(m.suffered, s.harm)
	}
	return m
}

// toldEffects returns what the incidents say about this moment.
func (c *checker) toldEffects() (all []Effect) {
	for _, i := range c.h.Incidents {
		for _, p := range i.Periods {
			if p.covers(c.now) {
				all = append(append(all, p.Effect), p.Others...)
			}
		}
		if i.Unknown && i.covers(c.now) {
			all = append(all, Effect{Harm: CannotTell})
		}
	}
	return all
}

// hasPeriods reports whether the incidents say something about this moment that is up to date.
func (c *checker) hasPeriods() bool {
	isUnwritten := func(i Incident) bool { return i.Lags && !c.now.Before(i.Periods[len(i.Periods)-1].Start) }
	if slices.ContainsFunc(c.h.Incidents, isUnwritten) {
		return false
	}
	return slices.ContainsFunc(c.h.Incidents, func(i Incident) bool { return len(i.Periods) > 0 && i.covers(c.now) })
}

// incidentAdmits judges the effects of the incidents that have this moment.
func (c *checker) incidentAdmits(s suffering) {
	type understated struct{ key any }
	if !c.hasPeriods() || c.tells(c.toldEffects(), s) {
		return
	}
	key := understated{s.key}
	grounds := []ground{c.members(), c.wrongClock, c.noIncidents, c.given(MemberFault, c.losesEvents)}
	if !c.excused(slices.Concat(c.timeToNotice(c.since(key), s.service, s.nodes...), s.chosen, grounds)...) {
		cause := s.harm.String()
		if slices.ContainsFunc(c.toldEffects(), func(e Effect) bool { return e.Harm >= s.harm }) {
			cause = "beside-another-service"
			if c.excused(c.given(OldSchema, c.look.LastSchema)) {
				return
			}
		}
		c.breaks(RuleIncidents, "understated/"+cause, "for %s, %s, and the incidents say %v", c.lasted(key), s.text, c.toldEffects())
	}
}

// incidentBeginsWithSilence judges the time before a silent host is marked down. Afterwards Roster knows that
// its clients have failed since it was last heard.
func (c *checker) incidentBeginsWithSilence() {
	type sentTo string
	untold := map[string]time.Time{}
	for _, a := range c.look.Attempts {
		for _, node := range a.Targets {
			h := c.look.Hosts[node]
			if a.Path != List || h.Services[a.Service].State != Silent || h.Down {
				continue
			}
			isTold := slices.ContainsFunc(c.toldEffects(), func(e Effect) bool { return e.Harm >= SomeFail })
			isExcused := c.holdsNow(ground{Heartbeats, c.since(sentTo(node))}) || c.holdsNow(ground{Heartbeats, c.leaderlessAt})
			if first, known := c.untold[node]; known {
				untold[node] = first
			} else if !isTold && !isExcused {
				untold[node] = c.now
			}
		}
	}
	for _, node := range sortedKeys(c.untold) {
		isLost := c.look.Hosts[node].Down && c.look.Hosts[node].Silent && !c.look.SafeMode
		if isLost && !c.excused(c.wrongClock, c.noIncidents, c.given(MemberFault, c.losesEvents)) {
			c.breaks(RuleIncidents, "begins-late", "%s is down, and no incident says that its clients failed %s ago", node, c.now.Sub(c.untold[node]))
		}
	}
	c.untold = untold
}

// lengths judges each period which says that clients failed.
func (c *checker) lengths() {
	if c.losesEvents || !c.wrongClock.from.IsZero() { // the times of its periods are not those of the world
		return
	}
	for _, i := range c.h.Incidents {
		for _, p := range i.Periods {
			c.inventsNoOthers(p)
			if p.Harm < SomeFail {
				continue
			}
			c.tally.Cases[RuleIncidents]++
			least, most := c.boundsOf(p)
			switch {
			case most == 0:
				c.breaks(RuleIncidents, "invented/"+p.Harm.String(), "no client had this harm at %s: %s", p.Start.Format(time.TimeOnly), p.Text)
			case p.End.IsZero(): // the event with its end may be due
			case p.Length > most+Excuses[Heartbeats].Limit:
				c.breaks(RuleIncidents, "too-long/"+p.Harm.String(), "this lasted at most %s, not %s, from %s: %s", most, p.Length, p.Start.Format(time.TimeOnly), p.Text)
			case p.Length < least:
				c.breaks(RuleIncidents, "too-short/"+p.Harm.String(), "this lasted at least %s, not %s, from %s: %s", least, p.Length, p.Start.Format(time.TimeOnly), p.Text)
			}
		}
	}
}

// inventsNoOthers judges the other effects of a period. They have no length.
func (c *checker) inventsNoOthers(p Period) {
	for _, other := range p.Others {
		p.Effect = other
		if _, most := c.boundsOf(p); other.Harm >= SomeFail && most == 0 {
			c.breaks(RuleIncidents, "invented/other/"+p.Harm.String(), "no client had this harm after %s: %s", p.Start.Format(time.TimeOnly), p.Text)
		}
	}
}

// boundsOf returns how long the effect of a period may be said to have lasted. Roster needs the time of the
// excuse `notice` to learn of a beginning or an end, and may date a silence from the last heartbeat.
func (c *checker) boundsOf(p Period) (least, most time.Duration) {
	wider := Period{Start: p.Start.Add(-time.Second), End: p.End}
	if !p.End.IsZero() {
		wider.End = p.End.Add(c.h.Heartbeat)
	}
	var lastTrue, lastCalm time.Time
	for at, m := range c.moments {
		if p.isTrue(m.worst) || m.misled {
			lastTrue = m.at
		}
		if m.suffered < p.Harm {
			lastCalm = m.at
		}
		if at == 0 {
			continue
		}
		step := m.at.Sub(c.moments[at-1].at)
		if wider.covers(m.at) && m.at.Sub(lastTrue) <= Excuses[Notice].Limit {
			most += step
		}
		if p.covers(c.moments[at-1].at) && p.covers(m.at) && m.at.Sub(lastCalm) > Excuses[Notice].Limit {
			least += step
		}
	}
	return least, most
}
