// Package setup describes changes to a host and its Stalwart, so that the operator can read them before
// they are made. Package takeover makes the plans, and the command line shows and runs them. It must not
// know either.
package setup

import "context"

// Plan has only the steps that are still needed. So a command that has failed can be repeated.
type Plan struct {
	Steps []Step
	// Notes say what the operator should know before the steps run.
	Notes []string
	// Advice says what the operator should do afterwards.
	Advice []string
	// Undone returns what the steps could not do, although they have succeeded. It may be nil.
	Undone func() error
}

// Step is one change. Its text begins with a verb.
type Step struct {
	Text string
	Do   func(context.Context) error
}

// Add appends a step.
func (p *Plan) Add(text string, do func(context.Context) error) {
	p.Steps = append(p.Steps, Step{text, do})
}

// Join has the flags of `roster agent join` that concern a running Stalwart.
type Join struct {
	TakeOver, Trust bool
	// These replace the values in the config, unless they are empty.
	Balancers                    []string
	Storage, Admin, PasswordFile string
}
