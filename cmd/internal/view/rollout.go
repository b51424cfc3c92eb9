package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mostWaiting is the largest number of conditions that are listed.
const mostWaiting = 20

// Rollout returns the state of the last rollout.
func Rollout(look Look, r *v1.Rollout) string {
	var out strings.Builder
	if r.GetState() == v1.RolloutState_ROLLOUT_STATE_UNSPECIFIED {
		return "There has been no rollout. `roster topology apply -f FILE` starts one.\n"
	}
	out.WriteString(look.Paint.Bold("Rollout") + " " + rolloutHead(look, r) + "\n")
	var sentences []string
	if r.GetReverted() != nil {
		sentences = append(sentences, reasons.Text(r.GetReverted()))
	}
	back := r.GetFromRevision()
	if back != 0 && r.GetPause() == nil && r.GetState() != v1.RolloutState_ROLLOUT_STATE_DONE {
		sentences = append(sentences, fmt.Sprintf("It came from revision %d: `roster rollout abort` goes back there.", back))
	}
	sentences = append(sentences, canary(r.GetCanary())...)
	if r.GetAllowBelowFloor() {
		sentences = append(sentences, "The operator allowed this rollout to break floors.")
	}
	failure := reasons.Text(r.GetCanary().GetFailure()) // shown above
	waits := slices.DeleteFunc(reasons.Texts(reasons.Folded(r.GetWaiting())), func(text string) bool { return text == failure })
	if more := len(waits) - mostWaiting; more > 0 {
		waits = append(waits[:mostWaiting], fmt.Sprintf("%d more: -o json has them all", more))
	}
	sentences = append(sentences, waits...)
	if r.GetPause() != nil {
		sentences = append(sentences, reasons.Text(reasons.New(reasons.FixResumeRollout, "revision", reasons.NumberOrEmpty(back))))
	}
	look.sentences(&out, "  ", sentences)
	return out.String()
}

// RolloutLine returns a rollout in a few words, or "" if none is in progress.
func RolloutLine(look Look, r *v1.Rollout) string {
	switch r.GetState() {
	case v1.RolloutState_ROLLOUT_STATE_UNSPECIFIED, v1.RolloutState_ROLLOUT_STATE_DONE:
		return ""
	default:
		return rolloutHead(look, r)
	}
}

func rolloutHead(look Look, r *v1.Rollout) string {
	style := look.Paint.Note
	text := word.Of(r.GetState())
	switch r.GetState() {
	case v1.RolloutState_ROLLOUT_STATE_DONE:
		style = look.Paint.Good
	case v1.RolloutState_ROLLOUT_STATE_PAUSED:
		style = look.Paint.Warn
		p := r.GetPause()
		by := word.Person(p.GetActor())
		if p.GetActor() == "" {
			by = "Roster"
		}
		text += fmt.Sprintf(" since %s by %s", word.Time(p.GetCreateTime()), by)
		switch {
		case r.GetCanary().GetFailure() != nil:
			text += ", because the canary failed"
		case p.GetReason() != nil:
			text += ": " + reasons.Text(p.GetReason())
		}
	case v1.RolloutState_ROLLOUT_STATE_ABORTING:
		style = look.Paint.Warn
		text = "aborting, back to what it began with"
	case v1.RolloutState_ROLLOUT_STATE_CANARY:
		if until := r.GetCanary().GetPromoteTime(); until != nil {
			text += " until " + word.Time(until)
		}
	}
	text = style(text) + fmt.Sprintf(" · revision %d", r.GetRevision())
	if r.GetStarts()+r.GetStops() > 0 {
		text += fmt.Sprintf(" · %s and %s left", english.Count(r.GetStarts(), "start"), english.Count(r.GetStops(), "stop"))
	}
	return text
}

func canary(c *v1.Canary) (sentences []string) {
	switch {
	case c == nil:
		return nil
	case c.GetFailure() != nil:
		return []string{"The canary failed: " + reasons.Text(c.GetFailure())}
	case len(c.GetNodes()) == 0:
		return []string{"It begins with a few nodes of each pool, and the rest waits for them."}
	}
	text := "The canary runs on " + ids(c.GetNodes())
	if c.GetPromoteTime() == nil && c.GetHealthyTime() != nil {
		return []string{text + ": their checks have passed since " + word.Time(c.GetHealthyTime()) + "."}
	}
	if c.GetPromoteTime() == nil {
		return []string{text + ": the rest follows when their checks have passed for the bake time."}
	}
	return []string{
		text + ": their checks have passed since " + word.Time(c.GetHealthyTime()) + ".",
		"The rest follows at " + word.Time(c.GetPromoteTime()) + ".",
	}
}
