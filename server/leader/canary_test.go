package leader

import (
	"slices"
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

const (
	onlyIMAP   = "name: before\npools: [{name: mail, services: [imap], count: 2}]\n"
	withJMAP   = "name: after\npools: [{name: mail, services: [imap, jmap], count: 2}]\n"
	withCanary = withJMAP + "policy: {rollout: {canary: 1, bake: 5m}}\n"
	// longerThanReplaceAfter lets slots be lost.
	longerThanReplaceAfter = 7 * time.Minute
)

func (w *world) breakEverywhere(service string) {
	for _, h := range w.hosts {
		h.broken[service] = true
	}
}

// startedOn returns the nodes on which a service was started since a point in the history.
func (w *world) startedOn(since int, service string) (ids []string) {
	for _, h := range w.history[since:] {
		if m := h.move; m.GetAction() == v1.Action_ACTION_START && m.GetService() == service && !slices.Contains(ids, m.GetNode()) {
			ids = append(ids, m.GetNode())
		}
	}
	return ids
}

func (w *world) mustHaveStarted(since, imap, jmap int) {
	w.t.Helper()
	if i, j := w.startedOn(since, "imap"), w.startedOn(since, "jmap"); len(i) != imap || len(j) != jmap {
		w.t.Fatalf("imap was started on %v and jmap on %v, want %d and %d nodes\n%s", i, j, imap, jmap, w.story())
	}
}

func (w *world) paused() bool { return w.order().GetPause() != nil }

func TestAServiceThatFailsOnTheCanaryStartsNowhereElse(t *testing.T) {
	for name, tc := range map[string]struct {
		then func(w *world)
		imap int
	}{
		"nothing else happens": {then: func(*world) {}},
		"the operator resumes": {then: func(w *world) { w.pause(false) }},
		"the canary dies":      {then: func(w *world) { w.kill(w.serving("jmap")...) }, imap: 1},
		"the other member dies": {imap: 1, then: func(w *world) {
			w.kill(slices.DeleteFunc(w.serving("imap"), func(id string) bool { return id == w.serving("jmap")[0] })...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, onlyIMAP, func(w *world) {
				since := len(w.history)
				w.breakEverywhere("jmap")
				w.Apply(withCanary)
				w.must("the canary failed", 5*time.Minute, w.paused)
				tc.then(w)
				w.run(longerThanReplaceAfter)
				w.mustHaveStarted(since, tc.imap, 1)
				if got := w.answering()["imap"]; got != 2 {
					t.Errorf("imap answers on %d nodes\n%s", got, w.story())
				}
			})
		})
	}
}

func TestAStartThatFailsWhileTheOperatorPausesIsNotRepaired(t *testing.T) {
	inWorld(t, onlyIMAP, func(w *world) {
		since := len(w.history)
		w.breakEverywhere("jmap")
		w.Apply(withJMAP)
		w.must("it began", time.Minute, w.moved(since))
		w.pause(true)
		began := len(w.startedOn(since, "jmap"))
		w.run(longerThanReplaceAfter)
		w.mustHaveStarted(since, 0, began)
	})
}

func TestANewServiceThatFailsDuringTheBakeIsTriedOnOneMoreNode(t *testing.T) {
	inWorld(t, onlyIMAP, func(w *world) {
		since := len(w.history)
		w.Apply(withCanary)
		w.must("jmap is ready on the canary", time.Minute, func() bool { return w.order().GetCanary().GetHealthyTime() != nil })
		w.breakEverywhere("jmap")
		w.faulted = true
		w.run(longerThanReplaceAfter)
		w.mustHaveStarted(since, 0, 2)
	})
}

func TestAServiceThatNeverWasReadyAndFailedTwiceGetsNoStandIn(t *testing.T) {
	inWorld(t, onlyIMAP, func(w *world) {
		since := len(w.history)
		w.breakEverywhere("jmap")
		w.Apply(withJMAP + "policy: {max_moving: 100%}\n")
		w.run(4 * time.Minute)
		w.mustHaveStarted(since, 0, 2)
	})
}

func TestAStandInTakesOnlyTheLostService(t *testing.T) {
	inWorld(t, withJMAP, func(w *world) {
		since, broken := len(w.history), w.serving("jmap")[0]
		w.hosts[broken].broken["jmap"] = true
		w.run(time.Minute)
		w.mustHaveStarted(since, 0, 1)
		standIn := w.startedOn(since, "jmap")[0]

		w.run(longerThanReplaceAfter)
		w.mustHaveStarted(since, 1, 1)
		if imap := w.serving("imap"); !slices.Contains(imap, standIn) || slices.Contains(imap, broken) {
			t.Errorf("%s did not get the slot of %s\n%s", standIn, broken, w.story())
		}
	})
}
