package status

import (
	"time"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// resizeShown is how long status names a change of a pool's size.
const resizeShown = 10 * time.Minute

// addSizes reports the pools that cannot grow, and those that their load has just resized.
func (t *sentenceWriter) addSizes() {
	var all []*v1.Reason
	for _, s := range t.s.GetScaledPools() {
		byLoad := s.GetReason().GetArgs()["load"] != ""
		if s.GetLimit() != nil {
			all = append(all, s.GetLimit())
		} else if byLoad && t.in.Now.Sub(s.GetChangeTime().AsTime()) < resizeShown {
			size := reasons.New(reasons.PoolHasSize, t.since(s.GetChangeTime(), "pool", s.GetPool(), "size", reasons.Number(s.GetSize()))...)
			all = append(all, reasons.With(size, s.GetReason()))
		}
	}
	addEach(t, all, itself)
}
