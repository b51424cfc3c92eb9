// Package background names the services that are a mail server's background work. It must not know
// a daemon or a node. An operator's own service may have such a name; see ServiceClaim.task.
package background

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
