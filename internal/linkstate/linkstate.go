// Package linkstate lets the program that runs an agent learn whether the agent reaches its cluster.
// It must not know how the agent connects, or who shows the state.
//
// The listener is a value of the context of Agent.Run, so that the agent's released API does not grow.
package linkstate

import "context"

// State is one line for people. Programs compare it only with Reported.
type State string

// The states of an agent that has a session.
const (
	NoLeader State = "connected to a member that knows no leader"
	Probing  State = "connected; the first probes have not ended"
	Reported State = "connected and reporting"
)

// Failed returns the state of an agent that has no session.
func Failed(err error) State { return State("not connected: " + err.Error()) }

// Listener gets the state after each answer of a member, and after each failure. The calls do not overlap.
type Listener func(State)

type key struct{}

// With returns a context that has the listener.
func With(ctx context.Context, listener Listener) context.Context {
	return context.WithValue(ctx, key{}, listener)
}

// Tell calls the listener of a context, if it has one.
func Tell(ctx context.Context, state State) {
	if listener, has := ctx.Value(key{}).(Listener); has {
		listener(state)
	}
}
