package virtual

import (
	"context"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/enum"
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

// confirmedStatus is a status that a leader has confirmed, and when it arrived.
type confirmedStatus struct {
	epoch, index uint64
	at           time.Time
}

// checkStaleness notes a stale status that advises to power a host off, or that is older than it says.
func (w *world) checkStaleness(s *v1.Status, asked time.Time) {
	if !s.GetStale() {
		w.confirmed = confirmedStatus{s.GetEpoch(), s.GetIndex(), time.Now()}
		return
	}
	if strings.Contains(s.String(), "roster node fenced") {
		w.log.breaks("text/stale-advice", "%v", reasons.Keys(s.GetSentences()))
	}
	// A follower learns of a commit a moment after the leader.
	const lag = 2 * time.Second
	isPast := s.GetEpoch() == w.confirmed.epoch && s.GetIndex() < w.confirmed.index && !w.story.Has(story.JumpClock)
	switch age := s.GetAge().AsDuration(); {
	case s.GetCluster() != "" && s.GetAge() == nil:
		w.log.breaks("text/no-age", "the status of entry %d", s.GetIndex())
	case isPast && age+lag < asked.Sub(w.confirmed.at):
		w.log.breaks("text/wrong-age", "the status of entry %d says %s, but entry %d was seen %s ago", s.GetIndex(), age, w.confirmed.index, time.Since(w.confirmed.at))
	}
}

// askStatus asks for the status, as monitoring does.
func (w *world) askStatus() {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	answer, err := v1.NewClusterServiceClient(w.api).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		w.log.shows("status", nil)
		return
	}
	s := answer.GetStatus()
	said := statusOf(s)
	said.Asked = asked
	w.checkTexts(s.GetSentences()...)
	w.checkFindings(s)
	w.log.shows("status", sightsOfStatus(s))
	w.locked(func() {
		if s.GetState() != w.said.GetState() || s.GetPlannedWork() != w.said.GetPlannedWork() {
			w.log.say("status", "%s%s", enum.Word(s.GetState()), map[bool]string{true: ", planned work"}[s.GetPlannedWork()])
		}
		w.checkStaleness(s, asked)
		w.said, w.learnt.said = s, said
		w.checkSecondary(s)
	})
	w.log.note(judge.Fact{Kind: judge.Said, Status: said})
}

func statusOf(s *v1.Status) *judge.Status {
	said := &judge.Status{
		Settled: s.GetSettled(), RolloutDone: s.GetRollout().GetState() <= v1.RolloutState_ROLLOUT_STATE_DONE,
		Text: strings.Join(reasons.Texts(s.GetSentences()), "; "),
	}
	said.FailsFromOutside = slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool {
		return r.GetCode() == reasons.VerifyFails || r.GetCode() == reasons.BalancerCannotUse
	})
	said.Degraded = s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED
	said.Effects = slice.Map(effectsIn(s), effectOf)
	if s.GetPlannedWork() {
		said.Fine = "planned-work"
	} else if s.GetState() == v1.StatusState_STATUS_STATE_OK {
		said.Fine = "ok"
	}
	for _, shortage := range s.GetShortages() {
		said.Short = append(said.Short, shortage.GetPool(), shortage.GetService())
	}
	for name, one := range s.GetServices() {
		if len(one.GetStandIns()) > 0 {
			said.StandIns = append(said.StandIns, name)
		}
	}
	for _, p := range s.GetPlans() {
		if p.GetState() == v1.PlanState_PLAN_STATE_PENDING {
			said.Waiting = append(said.Waiting, startsOf(p.GetPlan())...)
		}
	}
	return said
}

func effectsIn(s *v1.Status) []*v1.Reason {
	return slices.Concat(slice.Map(s.GetFindings(), (*v1.Finding).GetEffects)...)
}

// harms has what each effect claims. The others say that no client fails.
var harms = map[string]judge.Harm{
	reasons.EffectUnknown:  judge.CannotTell,
	reasons.EffectMayFail:  judge.SomeFail,
	reasons.MailboxesAway:  judge.AllFail,
	reasons.UsersOffline:   judge.AllFail,
	reasons.EffectUnserved: judge.AllFail,
}

func effectOf(r *v1.Reason) judge.Effect {
	harm := harms[r.GetCode()]
	if r.GetArgs()["maybe"] != "" {
		harm = judge.CannotTell
	}
	return judge.Effect{Harm: harm, Services: explain.Services(r), Text: reasons.Text(r)}
}

func startsOf(p *v1.Plan) (starts []judge.Start) {
	for _, wave := range p.GetWaves() {
		for _, m := range wave.GetMoves() {
			if m.GetAction() == v1.Action_ACTION_START || m.GetAction() == v1.Action_ACTION_DRAIN {
				starts = append(starts, judge.Start{Node: m.GetNode(), Service: m.GetService()})
			}
		}
	}
	return starts
}
