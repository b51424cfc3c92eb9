package main

import (
	"context"
	"fmt"

	"roster/cmd/internal/connect"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// drainIdleSchema is the first schema with drain_idle.
const drainIdleSchema = 2

// readSourceFor reads a topology file that goes to a cluster. Presets of 0.1.0 had no
// drain_idle, so a cluster that cannot store it gets a preset without it.
func (sh *shell) readSourceFor(ctx context.Context, link *connect.Link, path string) (name string, source []byte, err error) {
	name, source, err = readSource(sh.in, path)
	older, found := topology.WithoutPresetIdle(source)
	if err != nil || !found {
		return name, source, err
	}
	// Members of 0.1.0 report no schema.
	answer, err := call(ctx, sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{})
	if err != nil || answer.GetStatus().GetSchema() >= drainIdleSchema {
		return name, source, err
	}
	fmt.Fprintf(sh.err, "Warning: the preset's drain_idle is left out, because it needs schema %d.\n", drainIdleSchema)
	return name, older, nil
}
