package hearing

import (
	"context"
	"time"
)

// turnLasts is how long the other nodes wait for the node that has the lock.
const turnLasts = 5 * time.Minute

// Lock is one entry in the shared database. A node has it from its replacement until the new process hears.
type Lock interface {
	// ReadLock returns its id and its node. Both are empty if it does not exist.
	ReadLock(ctx context.Context) (id, node string, err error)
	// CreateLock returns a new id. It fails if the lock exists.
	CreateLock(ctx context.Context, node string) (id string, err error)
	DeleteLock(ctx context.Context, id string) error
}

// turn is one node's view of the lock.
type turn struct {
	// own is the lock's id while this node has it.
	own string
	// other is the id of another node's lock, which was first seen at since.
	other string
	since time.Time
}

// take reports whether the node has the turn. After an error, the next call tries again.
func (t *turn) take(ctx context.Context, lock Lock, node string) bool {
	id, holder, err := lock.ReadLock(ctx)
	if err != nil {
		return false
	}
	t.own = ""
	switch {
	case id == "":
		t.own, _ = lock.CreateLock(ctx, node)
	case holder == node:
		t.own = id
	case id != t.other:
		t.other, t.since = id, time.Now()
	case time.Since(t.since) > turnLasts:
		_ = lock.DeleteLock(ctx, id)
	}
	return t.own != ""
}

// end gives the turn up. Another node may have deleted the lock already.
func (t *turn) end(ctx context.Context, lock Lock) {
	if t.own == "" {
		return
	}
	id, _, err := lock.ReadLock(ctx)
	if id == t.own {
		err = lock.DeleteLock(ctx, id)
	}
	if err == nil {
		t.own = ""
	}
}
