package judge

import "time"

// With a leader, automatic repair and no freeze, a broken floor has a start in flight or a stated
// reason. No healthy node stays closed below a floor.

// slack is how much longer than down_after a repair may take to begin.
const slack = 2 * time.Second

func (c *checker) repair() {
	if !c.look.Leader || !c.look.RepairAllowed {
		return
	}
	for _, service := range sortedKeys(c.inForce) {
		answering := 0
		for i, s := range c.instances {
			if i.Service == service && s.answers {
				answering++
			}
		}
		if answering < c.inForce[service] {
			c.belowFloor(service, answering)
		}
	}
}

func (c *checker) belowFloor(service string, answering int) {
	type below string
	type closed Start
	type possible string
	c.tally[RuleRepair]++
	since := min(c.lasted(below(service)), c.now.Sub(c.changed))
	for _, node := range sortedKeys(c.look.Hosts) {
		why := closedWithoutNeed(c.look.Hosts[node], service)
		if why != "" && min(since, c.lasted(closed{node, service})) > c.h.DownAfter+slack && !c.look.Starting[service] {
			c.breaks(RuleRepair, "healthy-node-closed/"+why, "%s: %d answer, its floor in force is %d, and the healthy %s stays closed", service, answering, c.inForce[service], node)
		}
	}
	couldStart := len(c.look.Eligible[service]) > 0 && c.lasted(possible(service)) >= slack // a new Dovecot first needs its routes
	if couldStart && since > c.h.DownAfter+slack && !c.look.Starting[service] && c.look.Failed[service] == "" {
		c.breaks(RuleRepair, "no-start", "%s: %d answer, its floor in force is %d, for %s, and no start is in flight; %v could take it",
			service, answering, c.inForce[service], since, c.look.Eligible[service])
	}
}

// closedWithoutNeed says what keeps clients from a healthy node. It is empty if nothing does, if the
// operator may be at work there, or if its check flaps.
func closedWithoutNeed(h Host, service string) string {
	switch i := h.Services[service]; {
	case !h.Healthy || !h.Heard || h.Granted || h.Drain == ByOperator || i.Flaps:
	case i.State == Refused:
		return "gate"
	case i.State == Closed && h.Drain == ByMaintenance:
		return "maintenance"
	case i.State == Closed && i.Wants == Draining:
		return "move"
	}
	return ""
}
