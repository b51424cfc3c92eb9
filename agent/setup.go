package agent

import (
	"context"

	"roster/agent/mailserver/stalwart/setup"
	"roster/agent/mailserver/stalwart/takeover"
)

type (
	// SetupPlan has the changes to a host and its Stalwart that are still needed. Show the Text of its Steps
	// and its Notes, call Do of each step in order, and then show Undone and its Advice.
	SetupPlan = setup.Plan
	// JoinOptions has the flags of `roster agent join` that concern a running Stalwart.
	JoinOptions = setup.Join
)

// PlanJoin plans how the agent with the config at path takes over its Stalwart, or makes it trust the
// balancers. It changes nothing.
func PlanJoin(ctx context.Context, path string, asked JoinOptions) (SetupPlan, error) {
	return takeover.Host{OpenFolder: openFolder}.PlanJoin(ctx, path, asked)
}

// PlanGiveBack plans how Stalwart returns to its own unit. It changes nothing. The plan is empty if the
// agent with the config at path does not run Stalwart itself.
func PlanGiveBack(path string) (SetupPlan, error) {
	return takeover.Host{OpenFolder: openFolder}.PlanGiveBack(path)
}

// NoteRunningServer is for a join without a plan. It tells the agent if its Stalwart started before another
// node's plan made it trust a proxy. It does nothing if that cannot be found out.
func NoteRunningServer(ctx context.Context, path string) { takeover.NoteProcess(ctx, path) }
