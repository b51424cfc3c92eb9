package agent

import (
	"context"

	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart/takeover"
	"roster/agent/proxyheader"
)

type (
	// SetupPlan has the changes to a host and its mail servers that are still needed. Show the Text of its Steps
	// and its Notes, call Do of each step in order, and then show Undone and its Advice.
	SetupPlan = setup.Plan
	// JoinOptions has the flags of `roster agent join` that concern Stalwart.
	JoinOptions = setup.Join
)

// PlanJoin plans how the agent with the config at path takes over its Stalwart, or makes it trust the
// balancers. It changes nothing.
func PlanJoin(ctx context.Context, path string, asked JoinOptions) (SetupPlan, error) {
	return takeover.Host{OpenFolder: openFolder}.PlanJoin(ctx, path, asked)
}

// PlanHeader plans the ports at which the daemons of the agent with the config at path take the PROXY header.
// It changes nothing. balancers replace those of the config, unless they are empty.
func PlanHeader(ctx context.Context, path string, balancers []string) (SetupPlan, error) {
	return proxyheader.Plan(ctx, path, balancers)
}

// PlanGiveBack plans how Stalwart returns to its own unit. It changes nothing. The plan is empty if the
// agent with the config at path does not run Stalwart itself.
func PlanGiveBack(path string) (SetupPlan, error) {
	return takeover.Host{OpenFolder: openFolder}.PlanGiveBack(path)
}

// NoteRunningServer is for a join without a plan. It tells the agent if its Stalwart started before another
// node's plan made it trust a proxy. It does nothing if that cannot be found out.
func NoteRunningServer(ctx context.Context, path string) { takeover.NoteProcess(ctx, path) }
