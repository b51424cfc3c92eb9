package verify

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"

	"google.golang.org/grpc/status"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

func (w *Watch) log() *slog.Logger { return cmp.Or(w.Log, slog.New(slog.DiscardHandler)) }

// isNews records the state of a subject, and reports whether it has changed. "" means that it works.
func (w *Watch) isNews(subject, state string) bool {
	before := w.logged[subject]
	w.logged[subject] = state
	if state == "" {
		delete(w.logged, subject)
	}
	return state != before
}

func (w *Watch) logCall(doing string, err error) {
	switch {
	case err == nil && w.isNews(doing, ""):
		w.log().Info(doing + " works again")
	case err != nil && w.isNews(doing, status.Code(err).String()):
		w.log().Warn(doing+" fails; trying again", "error", client.Sentence(err))
	}
}

func (w *Watch) logRound(round *v1.VerifyRound) {
	if failure := round.GetFailure(); w.isNews("failure", failure) && failure != "" {
		w.log().Error("cannot test mail", "error", failure)
	}
	for _, r := range round.GetResults() {
		w.logResult(r)
	}
	if s := Summarize(round); w.isNews("state", s.State.String()) {
		w.log().Info("the round has ended", "state", s.State, "passed", s.Passed, "failed", s.Failed, "not_tried", s.NotTried)
	}
}

// logResult does not compare answers, which may have times and ids.
func (w *Watch) logResult(r *v1.VerifyResult) {
	path := []any{"at", cmp.Or(r.GetNode(), r.GetVia()), "service", r.GetService(), "address", r.GetAddress(), "user", r.GetUser()}
	state := ""
	if r.GetOutcome() != passed {
		state = fmt.Sprint(r.GetStep(), r.GetObstacle())
	}
	if !w.isNews(fmt.Sprint(path), state) {
		return
	}
	log := w.log().With(path...)
	switch r.GetOutcome() {
	case passed:
		log.Info("passed")
	case failed:
		log.Error("failed", "step", strings.ToLower(strings.TrimPrefix(r.GetStep().String(), "VERIFY_STEP_")), "answer", r.GetAnswer())
	default:
		log.Warn("not tried", "answer", r.GetAnswer())
	}
}
