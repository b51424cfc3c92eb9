// Package background names the services that are a mail server's background work. It must not know
// a daemon or a node. An operator's own service may have such a name; see ServiceClaim.task.
// The package is pure. The package is frozen: a change of its results needs a schema.
package background

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// The services.
const (
	Indexing     = "indexing"
	Housekeeping = "housekeeping"
	Push         = "push"
)

// PushShards is how many of Stalwart's shards the service push has. With 1, every process would send.
const PushShards = 2

// Queued lists those whose work waits in a queue.
func Queued() []string { return []string{Housekeeping, Indexing} }

// All lists all services.
func All() []string { return append(Queued(), Push) }

// Is reports whether a claim is for background work. No client loses anything if a node gives that up:
// another node of its store has it, or all of them do it.
func Is(claim *v1.ServiceClaim) bool {
	return claim.GetTask() && slices.Contains(All(), claim.GetName())
}

// Pool returns the usual pool for a service that so many nodes of one store can run.
func Pool(service string, nodes int) *v1.Pool {
	name, count := service, 1
	switch service {
	case Housekeeping:
		name = "chores"
	case Indexing:
		name, count = "index", min(nodes, 2)
	}
	return &v1.Pool{Name: name, Services: []string{service}, Size: &v1.Pool_Count{Count: uint32(count)}, Shared: true}
}
