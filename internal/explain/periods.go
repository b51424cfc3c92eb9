package explain

import (
	"time"

	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

// Lasted is the argument of a merged period's effect that says how long that effect lasted in all.
const Lasted = "lasted"

// Length returns how long the effect of a period lasted. A stored period that was merged may lack
// that. The result then includes the times between its parts, and isExact is false.
func Length(p *v1.IncidentPeriod, now time.Time) (d time.Duration, isExact bool) {
	if sum, err := duration.Parse(p.GetEffect().GetArgs()[Lasted]); err == nil {
		return sum, true
	}
	end := now
	if p.GetEndTime() != nil {
		end = p.GetEndTime().AsTime()
	}
	return max(end.Sub(p.GetStartTime().AsTime()), time.Second), !p.GetMerged()
}
