package view

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/word"
	"roster/internal/health"
	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

// Scripts search the rows of `list` commands with grep, and would miss a fault under a new name.
// So in a pipe, these rows keep the words that 0.4.0 printed. Do not reword the texts of this file.

// frozenInPipe is the note of a node whose agent may not start or stop services.
const frozenInPipe = "frozen by its host"

// endpointStateInPipe returns the state of an endpoint. down is its node if that is down, or nil.
func endpointStateInPipe(endpoint *v1.Endpoint, down *v1.Node) string {
	state := word.Of(endpoint.GetState())
	if down != nil {
		state += ", no report since " + word.Time(down.GetStateChangeTime())
	}
	if verdict := endpoint.GetVerdict(); verdict == v1.Verdict_VERDICT_SICK || verdict == v1.Verdict_VERDICT_GONE {
		state += ", " + word.Of(verdict)
	}
	return state
}

// faultInPipe returns the state of a service that is not ready.
func faultInPipe(is health.Health) string {
	if is.Sick && is.Grade != health.Gone {
		return "sick"
	}
	return "grade " + word.Of(is.Grade)
}

// noAnswerInPipe says for how long a member has not answered.
func noAnswerInPipe(d *durationpb.Duration) string {
	if d == nil {
		return "silent"
	}
	return "silent " + duration.Text(d.AsDuration())
}
