package load

import (
	"math"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// register is a node's label and the history of all calls about it.
type register struct {
	node string
	// first is the value that it had before the load.
	first int

	mu    sync.Mutex
	begun time.Time
	ops   []porcupine.Operation
	// newest is the highest value that a client has seen. acked is the highest value that
	// was acknowledged to its writer, at the time ackedAt.
	newest, acked int
	ackedAt       time.Time
	// err is the error of the last call that failed.
	err     error
	verdict Verdict
}

// operation is a write of a value, or a read.
type operation struct {
	write bool
	value int
}

// never is the return time of an operation without an answer, which may take effect at
// any time.
const never = math.MaxInt64

func newRegister(node string, first int) *register {
	now := time.Now()
	return &register{node: node, first: first, begun: now, newest: first, acked: first, ackedAt: now}
}

// now returns the time since the history began.
func (r *register) now() int64 { return time.Since(r.begun).Nanoseconds() }

func (r *register) wrote(value int, called int64, acknowledged bool) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verdict.Gap = max(r.verdict.Gap, now.Sub(r.ackedAt))
	returned := int64(never)
	if acknowledged {
		returned = now.Sub(r.begun).Nanoseconds()
		r.acked, r.ackedAt, r.newest = value, now, max(r.newest, value)
		r.verdict.Writes++
	}
	r.ops = append(r.ops, porcupine.Operation{Input: operation{write: true, value: value}, Call: called, Return: returned})
}

func (r *register) repeated() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verdict.Twice++
}

func (r *register) failed(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = err
	r.verdict.Failed++
}

func (r *register) lastError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

func (r *register) acknowledged() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acked
}

// beginRead begins a read. The read must return at least the value least.
func (r *register) beginRead() (called int64, least int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now(), r.newest
}

func (r *register) read(client int, called int64, least, value int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verdict.Reads++
	if value < least {
		r.verdict.Stale++
	}
	r.newest = max(r.newest, value)
	r.ops = append(r.ops, porcupine.Operation{
		ClientId: client + 1, Input: operation{}, Output: value, Call: called, Return: r.now(),
	})
}
