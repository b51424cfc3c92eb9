package raftnode

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/moment"
)

// replica connects the state machine to raft. Raft calls it from one goroutine.
type replica struct {
	machine *fsm.Machine
	// stop makes the member stop.
	stop func(error)
	dir  string
	log  *slog.Logger
	// committed is called before an entry is applied. It may be nil.
	committed func(*raft.Log)

	mu sync.Mutex
	// broken is the machine's fatal error. Once set, Apply, Snapshot and Restore return it.
	broken error
	// newest is the latest time in the applied entries.
	newest time.Time
	// armed is set when raft runs. restoreErr is the error of the last restore, and failed
	// is how many restores have failed in a row.
	armed      bool
	restoreErr error
	failed     int
}

var _ raft.ConfigurationStore = (*replica)(nil)

// applyResult is the result of one entry.
type applyResult struct {
	results []*storev1.Result
	err     error
}

// Apply implements raft.FSM.
func (r *replica) Apply(entry *raft.Log) any {
	if err := r.failure(); err != nil {
		return applyResult{err: err}
	}
	if r.committed != nil {
		r.committed(entry)
	}
	before := r.machine.Snapshot()
	results, err := r.machine.Apply(entry.Index, entry.Data)
	if err != nil {
		return applyResult{err: r.fail(fmt.Errorf("%w at entry %d: %w. Nothing further is applied here, nothing is lost on the other members. Fix: %s",
			ErrStateMachine, entry.Index, err, fixBroken(r.dir, err)))}
	}
	r.keepOldSchema(before)
	if t, ok := timeOfEntry(entry.Data); ok {
		r.recordTime(t)
	}
	return applyResult{results: results}
}

// StoreConfiguration implements raft.ConfigurationStore. There is nothing to store, but without
// this method raft refuses a snapshot between a change of members and the next write.
func (*replica) StoreConfiguration(uint64, raft.Configuration) {}

func fixBroken(dir string, err error) string {
	if errors.Is(err, fsm.ErrSchema) {
		return "run the version of roster that wrote this data, or a newer one"
	}
	return rejoin(dir)
}

// Snapshot implements raft.FSM. It fails if the machine is broken, since the snapshot
// would claim to have entries that were not applied.
func (r *replica) Snapshot() (raft.FSMSnapshot, error) {
	if err := r.failure(); err != nil {
		return nil, err
	}
	return snapshot{state: r.machine.Snapshot()}, nil
}

// Restore implements raft.FSM.
func (r *replica) Restore(source io.ReadCloser) error {
	if err := r.failure(); err != nil {
		return err
	}
	before := r.machine.Snapshot()
	if err := r.recordRestore(r.machine.Restore(source)); err != nil {
		return err
	}
	r.keepOldSchema(before)
	state := r.machine.State()
	if created := state.Cluster().GetCreateTime(); created.IsValid() {
		r.recordTime(created.AsTime())
	}
	if events, _, err := state.LastEvents(0, 1, nil); err == nil && len(events) > 0 {
		r.recordTime(events[len(events)-1].GetTime().AsTime())
	}
	return nil
}

// restoresInARow is how many consecutive failed restores stop the member. Without a
// limit, the leader would send the same snapshot forever. The limit does not apply at
// startup, where raft tries an older snapshot after a failure.
const restoresInARow = 3

func (r *replica) recordRestore(err error) error {
	r.mu.Lock()
	r.restoreErr = err
	if err == nil {
		r.failed = 0
		r.mu.Unlock()
		return nil
	}
	r.failed++
	hopeless := r.armed && r.failed >= restoresInARow
	r.mu.Unlock()
	err = fmt.Errorf("%w: %d snapshots in a row cannot be restored: %w. Fix: %s", ErrStateMachine, r.failed, err, fixBroken(r.dir, err))
	if hopeless {
		return r.fail(err)
	}
	return err
}

// arm records that raft has started. From then on, restoresInARow applies.
func (r *replica) arm() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.armed, r.failed = true, 0
}

// explain returns why raft did not start: the state machine's fatal error or schema
// error if there is one, and err otherwise.
func (r *replica) explain(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.broken != nil:
		return r.broken
	case errors.Is(r.restoreErr, fsm.ErrSchema):
		return fmt.Errorf("%w: %w. Fix: %s", ErrStateMachine, r.restoreErr, fixBroken(r.dir, r.restoreErr))
	default:
		return err
	}
}

func (r *replica) failure() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.broken
}

func (r *replica) fail(err error) error {
	r.mu.Lock()
	r.broken = err
	r.mu.Unlock()
	r.stop(err)
	return err
}

// index returns the index of the last applied command.
func (r *replica) index() uint64 { return r.machine.State().Index() }

func (r *replica) recordTime(t time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.newest = moment.Later(r.newest, t)
}

// latest returns the latest time in the applied entries. It is zero if there are
// none.
func (r *replica) latest() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.newest
}

type snapshot struct{ state *fsm.Snapshot }

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := s.state.WriteTo(sink); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return wrap("close snapshot", sink.Close())
}

// Release implements raft.FSMSnapshot. The state needs no release.
func (snapshot) Release() {}

// These protobuf field numbers are the path from an entry to an envelope's time, see
// command.proto.
const (
	fieldEntryItems   = 1
	fieldItemEnvelope = 1
	fieldEnvelopeTime = 5
)

// timeOfEntry reads the time of an entry's last envelope without decoding the rest.
// All envelopes of an entry have the same time.
func timeOfEntry(entry []byte) (time.Time, bool) {
	item := lastBytes(entry, fieldEntryItems)
	envelope := lastBytes(item, fieldItemEnvelope)
	raw := lastBytes(envelope, fieldEnvelopeTime)
	var t timestamppb.Timestamp
	if raw == nil || proto.Unmarshal(raw, &t) != nil || !t.IsValid() {
		return time.Time{}, false
	}
	return t.AsTime(), true
}

// lastBytes returns the last occurrence of a field of type bytes, or nil.
func lastBytes(message []byte, field protowire.Number) (found []byte) {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return nil
		}
		message = message[n:]
		if n = protowire.ConsumeFieldValue(number, kind, message); n < 0 {
			return nil
		}
		if number == field && kind == protowire.BytesType {
			found, _ = protowire.ConsumeBytes(message)
		}
		message = message[n:]
	}
	return found
}
