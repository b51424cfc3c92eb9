package fsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	"github.com/hashicorp/go-memdb"
	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Machine holds the newest state and applies entries to it.
type Machine struct {
	limits limits
	db     *memdb.MemDB
	// seen has the same results as State.requests, by request id.
	seen map[requestKey]*storev1.RequestRecord
	// broken is set after a broken invariant. Nothing is applied after that.
	broken error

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
	m.state = &State{db: m.db.Snapshot()}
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

// publish commits a transaction and makes the result the newest state. It holds
// the lock during the commit, because the commit wakes goroutines that watch
// nodes. Without the lock, they could read the old state and would have to poll
// for the new one.
func (m *Machine) publish(c core, txn *memdb.Txn, compares bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	txn.Commit()
	m.state = &State{core: c, db: m.db.Snapshot()}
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
	d.trimEvents()
	d.trimRequests()
	txn := m.db.Txn(true)
	if err := d.flush(txn); err != nil {
		txn.Abort()
		return err
	}
	for _, record := range d.recorded {
		m.seen[keyOf(record)] = record
	}
	for _, record := range d.forgotten {
		delete(m.seen, keyOf(record))
	}
	m.publish(d.core, txn, d.compares)
	return nil
}

// draft is the changed state while one entry is applied.
type draft struct {
	core
	base   *State
	limits limits
	seen   map[requestKey]*storev1.RequestRecord

	nodes        staged[v1.Node]
	members      staged[v1.Member]
	topologies   staged[v1.TopologyRevision]
	removed      staged[storev1.RemovedNode]
	evicted      staged[evictedID]
	freezes      staged[v1.Freeze]
	tokens       staged[storev1.Token]
	certificates staged[v1.ExpiringCertificate]

	// recorded has the request results of this entry. forgotten has the results
	// that were deleted to make room for them.
	recorded  map[requestKey]*storev1.RequestRecord
	forgotten []*storev1.RequestRecord
	// readyOwned says that d.ready is a copy that this draft may change.
	readyOwned bool
	// ordinal is the number of events in this entry so far.
	ordinal uint32
	// compares says that members compare the state after this entry.
	compares bool

	// env is the envelope of the current command. touched has the floors that
	// the command affected, by key, with the number of nodes that were ready
	// before it. frozen caches the freezes.
	env     *storev1.Envelope
	touched map[string]uint32
	frozen  []*v1.Freeze
	// newPartFloors has the new floors over parts of the nodes. It is valid only if
	// hasNewPartFloors is true.
	newPartFloors    []*storev1.FloorInForce
	hasNewPartFloors bool
	// topologyChanged says that the current command changed the topology, and with it the
	// floors.
	topologyChanged bool
}

func newDraft(m *Machine, base *State, index uint64) *draft {
	txn := base.db.Txn(false)
	d := &draft{
		core: base.core, base: base, limits: m.limits, seen: m.seen,
		nodes:        tableNodes.stage(txn),
		members:      tableMembers.stage(txn),
		topologies:   tableTopologies.stage(txn),
		removed:      tableRemoved.stage(txn),
		evicted:      tableEvicted.stage(txn),
		freezes:      tableFreezes.stage(txn),
		tokens:       tableTokens.stage(txn),
		certificates: tableCertificates.stage(txn),
		recorded:     map[requestKey]*storev1.RequestRecord{},
	}
	d.index = index
	return d
}

// now returns the leader's time at the current command.
func (d *draft) now() time.Time { return d.env.GetTime().AsTime() }

func (d *draft) flush(txn *memdb.Txn) error {
	return errors.Join(
		d.nodes.flush(txn), d.members.flush(txn), d.topologies.flush(txn), d.removed.flush(txn),
		d.evicted.flush(txn), d.freezes.flush(txn), d.tokens.flush(txn), d.certificates.flush(txn),
	)
}

// do applies one command. An error means a broken invariant.
func (d *draft) do(env *storev1.Envelope) (*storev1.Result, error) {
	if d.cluster != nil && env.GetClusterId() != d.cluster.GetId() {
		return nil, fmt.Errorf("%w: %q, this is %q", ErrOtherCluster, env.GetClusterId(), d.cluster.GetId())
	}
	d.env = env
	key, digest, early := d.lookup(env)
	if early != nil {
		return d.complete(early), nil
	}
	if d.outdated(env) {
		// The result is not stored, so that the leader can plan the request again.
		return d.complete(refused(codeAborted, reasons.ChangedWhilePlanning)), nil
	}
	d.touched, d.frozen = map[string]uint32{}, nil
	result, err := d.dispatch(env.GetCommand())
	if err != nil {
		return nil, err
	}
	d.settleFloors()
	if result.GetChanged() {
		d.noteChange()
	}
	d.complete(result)
	// A refusal with a text is only for the caller, because the state contains
	// no texts.
	if key != (requestKey{}) && result.GetRefusal().GetReason().GetText() == "" {
		d.record(key, digest, result)
	}
	return result, nil
}

// outdated reports whether the topology or the command's node has changed since the leader
// planned the command.
func (d *draft) outdated(env *storev1.Envelope) bool {
	basis, c := env.GetPlanBasis(), env.GetCommand()
	node := cmp.Or(c.GetActivateNode().GetId(), c.GetDrainNode().GetId())
	return basis != nil && (basis.GetRevision() != d.revision() || basis.GetGeneration() != d.nodes.get(node).GetGeneration())
}

// complete sets the fields that every result has. It does not change a repeated
// result.
func (c *core) complete(r *storev1.Result) *storev1.Result {
	if !r.GetRepeated() {
		r.Index, r.Epoch, r.Revision = c.index, c.cluster.GetEpoch(), c.revision()
	}
	return r
}

// dispatch calls the handler of a command. If there is no handler, the entry is
// invalid: a leader never writes commands that some member cannot read.
func (d *draft) dispatch(c *storev1.Command) (*storev1.Result, error) {
	if _, first := c.GetCommand().(*storev1.Command_InitCluster); !first && d.cluster == nil {
		return refused(codeFailedPrecondition, reasons.NotInitialised), nil
	}
	if needs := SchemaOf(c); needs > d.env.GetSchema() {
		return unread(needs, nil), nil
	}
	for _, handle := range handlers {
		if result := handle(d, c); result != nil {
			return result, nil
		}
	}
	return nil, fmt.Errorf("%w: no handler for it", ErrUndecodable)
}

// handlers has the handler of each command.
var handlers = []func(*draft, *storev1.Command) *storev1.Result{
	on((*storev1.Command).GetInitCluster, (*draft).initCluster),
	on((*storev1.Command).GetPutMember, (*draft).putMember),
	on((*storev1.Command).GetRemoveMember, (*draft).removeMember),
	on((*storev1.Command).GetApplyTopology, (*draft).applyTopology),
	on((*storev1.Command).GetRegisterNode, (*draft).registerNode),
	on((*storev1.Command).GetReportNode, (*draft).reportNode),
	on((*storev1.Command).GetSetNodeStates, (*draft).setNodeStates),
	on((*storev1.Command).GetUpdateNode, withNode((*draft).updateNode)),
	on((*storev1.Command).GetCordonNode, withNode((*draft).cordonNode)),
	on((*storev1.Command).GetRemoveNode, withNode((*draft).removeNode)),
	on((*storev1.Command).GetMoveAssignments, (*draft).moveAssignments),
	on((*storev1.Command).GetDrainNode, withNode((*draft).drainNode)),
	on((*storev1.Command).GetActivateNode, withNode((*draft).activateNode)),
	on((*storev1.Command).GetAdoptNode, withNode((*draft).adoptNode)),
	on((*storev1.Command).GetRetryNode, withNode((*draft).retryNode)),
	on((*storev1.Command).GetReplaceNode, withNode((*draft).replaceNode)),
	on((*storev1.Command).GetCreateFreeze, (*draft).createFreeze),
	on((*storev1.Command).GetDeleteFreezes, (*draft).deleteFreezes),
	on((*storev1.Command).GetExitSafeMode, (*draft).exitSafeMode),
	on((*storev1.Command).GetDecidePlan, (*draft).decidePlan),
	on((*storev1.Command).GetSettleRollout, (*draft).settleRollout),
	on((*storev1.Command).GetNoteAgent, (*draft).noteAgent),
	on((*storev1.Command).GetRaiseEpoch, (*draft).raiseEpoch),
	on((*storev1.Command).GetPauseRollout, (*draft).pauseRollout),
	on((*storev1.Command).GetAbortRollout, (*draft).abortRollout),
	on((*storev1.Command).GetSettleCanary, (*draft).settleCanary),
	on((*storev1.Command).GetCompareStates, (*draft).compareStates),
	on((*storev1.Command).GetPutAuthorities, (*draft).putAuthorities),
	on((*storev1.Command).GetCreateToken, (*draft).createToken),
	on((*storev1.Command).GetDeleteToken, (*draft).deleteToken),
	on((*storev1.Command).GetUseToken, (*draft).useToken),
	on((*storev1.Command).GetNoteTokenRefused, (*draft).noteTokenRefused),
	on((*storev1.Command).GetNoteCertificate, (*draft).noteCertificate),
	on((*storev1.Command).GetRevokeCertificates, (*draft).revokeCertificates),
	on((*storev1.Command).GetNoteAccess, (*draft).noteAccess),
	on((*storev1.Command).GetNoteAuthorityExported, (*draft).noteAuthorityExported),
}

// on returns a function that calls a handler with the content of a command. It returns nil
// if the command has other content.
func on[T any](content func(*storev1.Command) *T, handle func(*draft, *T) *storev1.Result) func(*draft, *storev1.Command) *storev1.Result {
	return func(d *draft, c *storev1.Command) *storev1.Result {
		if content(c) == nil {
			return nil
		}
		return handle(d, content(c))
	}
}

// nodeCommand is an operator's command about one node.
type nodeCommand interface {
	proto.Message
	GetId() string
	GetExpectedGeneration() uint64
}

// withNode returns a handler that looks up the command's node first. It refuses the command
// if the node does not exist, or has another generation than the caller expected.
func withNode[C nodeCommand](handle func(*draft, *v1.Node, C) *storev1.Result) func(*draft, C) *storev1.Result {
	return func(d *draft, c C) *storev1.Result {
		n := d.nodes.get(c.GetId())
		if n == nil {
			return noNode(c.GetId())
		}
		m, expected := c.ProtoReflect(), c.GetExpectedGeneration()
		if m.Has(m.Descriptor().Fields().ByName("expected_generation")) && expected != n.GetGeneration() {
			r := refused(codeAborted, reasons.StaleGeneration, "node", n.GetId(), "generation", reasons.Number(n.GetGeneration()), "expected", reasons.Number(expected))
			r.Generation = n.GetGeneration()
			return r
		}
		return handle(d, n, c)
	}
}
