package stalwart

import "context"

// SharesQueue reports whether the queue is in a store that other nodes reach too. Observations
// then count no messages, since none depends on this host.
func (d *Driver) SharesQueue() bool { return d.facts.SharedStore }

// CountQueue returns the number of messages in Stalwart's queue. With a shared store, they are
// those of all nodes.
func (d *Driver) CountQueue(ctx context.Context) (uint32, error) {
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	if err != nil {
		return 0, err
	}
	return v.queued(ctx, a)
}

// SharesQueue is like Driver.SharesQueue.
func (f *Foreign) SharesQueue() bool { return f.d.SharesQueue() }

// CountQueue is like Driver.CountQueue.
func (f *Foreign) CountQueue(ctx context.Context) (uint32, error) { return f.d.CountQueue(ctx) }
