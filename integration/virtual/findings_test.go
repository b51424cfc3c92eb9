package virtual

import (
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// checkFindings notes a status that names a cause twice, or a bad state without an effect and a next step.
func (w *world) checkFindings(s *v1.Status) {
	named, explained := map[string]bool{}, s.GetState() == v1.StatusState_STATUS_STATE_OK || s.GetPlannedWork()
	for _, f := range s.GetFindings() {
		w.checkTexts(slices.Concat(f.GetEffects(), f.GetActions(), []*v1.Reason{f.GetCause(), f.GetFix()})...)
		cause := reasons.Key(f.GetCause())
		if named[cause] {
			w.log.breaks("text/cause-twice", "%s", cause)
		}
		if len(f.GetEffects()) > 0 && f.GetFix() == nil {
			w.log.breaks("text/no-next-step", "%s", cause)
		}
		named[cause], explained = true, explained || len(f.GetEffects()) > 0
	}
	if !explained {
		w.log.breaks("text/no-finding", "%v has only notes: %v", s.GetState(), reasons.Keys(s.GetSentences()))
	}
}
