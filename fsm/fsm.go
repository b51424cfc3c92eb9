// Package fsm is the replicated state machine: the state that all members agree
// on, and the only way to change it.
//
// It owns the state (nodes and their assignments, topologies, members, events,
// results of requests), the format of a Raft entry, the rules for accepting a
// command, and snapshots. It must not use Raft, gRPC, clocks or random numbers,
// because the same entries must give the same state on every member at any
// time. Each command's envelope has the time.
//
// There are two kinds of failure. A command that is not possible is refused.
// The refusal is a result, and the same on all members. An entry that no
// correct leader can have written (wrong checksum, not decodable, newer schema,
// other cluster) is a broken invariant. Apply then returns an error, and the
// member must stop.
//
// Only one goroutine at a time may call Apply and Restore. Any goroutine may
// call State, Changed and Snapshot. A State never changes, and neither do the
// messages in it: clone a message before you change it.
//
// Begin reading at [Machine.Apply]. It passes each command to its handler (dispatch.go).
// Handlers change a draft (draft.go), which then becomes the newest [State].
package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"sync"

	"github.com/hashicorp/go-memdb"

	storev1 "roster/proto/roster/store/v1"
)

// Machine holds the newest state and applies entries to it.
type Machine struct {
	limits limits
	db     *memdb.MemDB
	// seen has the same results as State.requests, by request id.
	seen map[requestKey]*storev1.RequestRecord
	// broken is set after a broken invariant. Nothing is applied after that.
	broken  error
	watches nodeWatches

	mu      sync.Mutex
	state   *State
	changed chan struct{}
	// compared is the state directly after the newest CompareStates entry.
	compared *State
}

// New returns a machine with an empty state.
func New() *Machine { return newMachine(standardLimits) }

func newMachine(l limits) *Machine {
	m := &Machine{limits: l, db: newDB(), seen: map[requestKey]*storev1.RequestRecord{}, changed: make(chan struct{})}
	m.state = &State{db: m.db.Snapshot(), watches: &m.watches}
	return m
}

// State returns the newest state.
func (m *Machine) State() *State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// Changed returns a channel that is closed when a newer State exists. Callers
// must call Changed before State, so that they miss no change.
func (m *Machine) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

// States yields the newest state, and then a newer one after each change, until ctx ends. A
// slow caller misses the states in between.
func (m *Machine) States(ctx context.Context) iter.Seq[*State] {
	return func(yield func(*State) bool) {
		for {
			changed := m.Changed()
			if !yield(m.State()) {
				return
			}
			select {
			case <-ctx.Done():
				return
			case <-changed:
			}
		}
	}
}

// publish commits a transaction and makes the result the newest state. It holds the lock
// throughout, because it wakes goroutines that watch nodes. Without the
// lock, these goroutines could still get the old state from Machine.State.
func (m *Machine) publish(c core, txn *memdb.Txn, compares bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	txn.Commit()
	m.watches.advance(c.nodeTable)
	m.state = &State{core: c, db: m.db.Snapshot(), watches: &m.watches}
	if compares {
		m.compared = m.state
	}
	close(m.changed)
	m.changed = make(chan struct{})
}

// Apply applies the commands of one committed entry in order, and returns a
// result for each. An error means a broken invariant. In that case, the state
// has not changed, the machine applies no more entries, and the member must
// stop.
func (m *Machine) Apply(index uint64, entry []byte) ([]*storev1.Result, error) {
	if m.broken != nil {
		return nil, m.broken
	}
	results, err := m.apply(index, entry)
	if err != nil {
		m.broken = fmt.Errorf("apply entry %d: %w", index, err)
		return nil, m.broken
	}
	return results, nil
}

func (m *Machine) apply(index uint64, entry []byte) ([]*storev1.Result, error) {
	base := m.State()
	if index <= base.index {
		return nil, fmt.Errorf("%w: the state is at %d already", ErrOrder, base.index)
	}
	envelopes, err := decodeEntry(entry)
	if err != nil {
		return nil, err
	}
	d := newDraft(m, base, index)
	results := make([]*storev1.Result, len(envelopes))
	for i, env := range envelopes {
		if results[i], err = d.do(env); err != nil {
			return nil, fmt.Errorf("item %d (%s): %w", i, commandName(env), err)
		}
	}
	if err := m.commit(d); err != nil {
		return nil, err
	}
	return results, nil
}

// Compared returns the state directly after the newest applied CompareStates
// entry, or nil. Members compare the hashes of these states.
func (m *Machine) Compared() *State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.compared
}

// commit makes a draft the newest state.
func (m *Machine) commit(d *draft) error {
	d.orderStores()
	d.advanceZone()
	d.storeNodes()
	d.trimEvents()
	d.trimRequests()
	txn := m.db.Txn(true)
	if err := d.flush(txn); err != nil {
		txn.Abort()
		return err
	}
	maps.Copy(m.seen, d.recorded)
	for _, record := range d.trimmed {
		delete(m.seen, keyOf(record))
	}
	m.publish(d.core, txn, d.compares)
	return nil
}

// Snapshot captures the newest state. This takes no time, because states never
// change; only WriteTo is slow.
func (m *Machine) Snapshot() *Snapshot { return &Snapshot{state: m.State()} }

// Restore replaces the state with the content of a snapshot. It reads and
// checks the whole snapshot first. After an error, the state is unchanged.
func (m *Machine) Restore(r io.Reader) error {
	l := &loader{limits: m.limits, seen: map[requestKey]*storev1.RequestRecord{}}
	if err := l.read(r); errors.Is(err, ErrSchema) {
		// The error is an ErrSnapshot, but its text must not call the snapshot incomplete.
		return fmt.Errorf("restore snapshot: %w; it needs a newer version of Roster%.0w", err, ErrSnapshot)
	} else if err != nil {
		return fmt.Errorf("restore snapshot: %w: %w", ErrSnapshot, err)
	}
	if err := m.replace(l); err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	return nil
}

// replace changes all records in one transaction of the existing database, so
// that watches on these records are notified.
func (m *Machine) replace(l *loader) error {
	txn := m.db.Txn(true)
	defer txn.Abort()
	if err := errors.Join(
		tableMembers.replace(txn, l.members), tableTopologies.replace(txn, l.topologies),
		tableRemoved.replace(txn, l.removed), tableEvicted.replace(txn, l.evicted), tableFreezes.replace(txn, l.freezes),
		tableTokens.replace(txn, l.tokens), tableCertificates.replace(txn, l.certificates),
		tableRenderers.replace(txn, l.renderers), tableVerifiers.replace(txn, l.verifiers),
		tableAcceptances.replace(txn, l.acceptances), tableBackups.replace(txn, l.backups), tableTrustedHosts.replace(txn, l.trustedHosts),
	); err != nil {
		return err
	}
	m.seen, m.broken, l.nodeChanges.after = l.seen, nil, l.index
	l.nodeTable = newNodeTable(l.nodes)
	m.publish(l.core, txn, false)
	return nil
}
