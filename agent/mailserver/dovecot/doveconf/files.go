package doveconf

import (
	"context"
	"maps"
	"slices"
)

// Files returns the config file and all that it includes, sorted.
func (r *Reader) Files(ctx context.Context) []string {
	r.Stamp(ctx) // it finds the files
	r.includes.mu.Lock()
	defer r.includes.mu.Unlock()
	return slices.Sorted(maps.Keys(r.includes.files))
}
