// Package setup describes changes to a host and its mail servers, so that the operator can read them before
// they are made. Mail servers and package proxyheader make the plans, and the command line shows and runs
// them. It must know none of these.
package setup

import "context"

// Plan has only the steps that are still needed. So a command that has failed can be repeated.
type Plan struct {
	Steps []Step
	// Notes say what the operator should know before the steps run.
	Notes []string
	// Advice says what the operator should do afterwards.
	Advice []string
	// NothingRuns is true if the host serves no mail until its node is activated. No topology can be imported from it.
	NothingRuns bool
	// Undone returns what the steps could not do, although they have succeeded. It may be nil.
	Undone func() error
}

// Step is one change. Its text begins with a verb.
type Step struct {
	Text string
	// Shows has the lines that the step writes. It may be empty.
	Shows string
	Do    func(context.Context) error
}

// Add appends a step.
func (p *Plan) Add(text string, do func(context.Context) error) {
	p.Steps = append(p.Steps, Step{Text: text, Do: do})
}

// Join has the flags of `roster agent join` that concern Stalwart.
type Join struct {
	TakeOver, Trust bool
	// Hosts are the addresses for the endpoints of a new entry. Empty: those of this host.
	Hosts []string
	// These replace the values in the config, unless they are empty.
	Balancers                    []string
	Storage, Admin, PasswordFile string
}
