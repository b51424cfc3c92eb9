// Package background names the services that are a mail server's background work. It must not know
// a daemon or a node. An operator's own service may have such a name; see ServiceClaim.task.
package background

// The services.
const (
	Indexing     = "indexing"
	Housekeeping = "housekeeping"
	Push         = "push"
)

// Queued lists those whose work waits in a queue.
func Queued() []string { return []string{Housekeeping, Indexing} }
