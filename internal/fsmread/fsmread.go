// Package fsmread lets Roster's own packages read the parts of a state that package fsm does not export.
// An exported method would have to stay for ever. It must not know the type of the state.
package fsmread

import v1 "roster/proto/roster/v1"

// Verifiers returns what each verifier has reported in an *fsm.State, sorted by name. Package fsm sets it.
var Verifiers func(state any) []*v1.Verifier
