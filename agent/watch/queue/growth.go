package queue

import "time"

// A queue grows after risesToGrow rises that are at least riseEvery apart, so one burst does not count.
// That ends when the queue has halved, or has not risen for steadyAfter.
const (
	risesToGrow            = 3
	riseEvery, steadyAfter = 5 * time.Minute, 30 * time.Minute
)

// growth has the number of deferred messages at their last rise.
type growth struct {
	messages, rises uint32
	time            time.Time
}

func (g growth) grows() bool { return g.rises >= risesToGrow }

// after returns the growth after a listing.
func (g growth) after(now time.Time, messages uint32) growth {
	step := max(5, g.messages/20)
	if g.grows() {
		step = 1
	}
	switch since := now.Sub(g.time); {
	case messages <= g.messages/2 || since > steadyAfter:
		return growth{messages, 0, now}
	case messages >= g.messages+step && since >= riseEvery:
		return growth{messages, g.rises + 1, now}
	}
	return g
}
