package gate

import (
	"context"
	"maps"

	"roster/agent/host/hosttool"
)

// reading is the content of the table in one generation of the host's rules.
type reading struct {
	generation uint32
	closed     closedAddresses
}

// closed is like list, but starts no process while no rule of the host has changed.
func (t *Table) closed(ctx context.Context) (closedAddresses, error) {
	now := hosttool.NftGeneration()
	if last := t.last.Load(); last != nil && last.generation == now {
		return maps.Clone(last.closed), nil
	}
	closed, err := t.list(ctx)
	if err == nil && now != 0 {
		t.last.Store(&reading{now, maps.Clone(closed)})
	}
	return closed, err
}
