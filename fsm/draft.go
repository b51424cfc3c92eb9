package fsm

import (
	"errors"
	"time"

	"github.com/hashicorp/go-memdb"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// draft is a working copy of the state. It collects the changes of one Raft entry.
type draft struct {
	core
	base   *State
	limits limits
	seen   map[requestKey]*storev1.RequestRecord

	nodes        stagedTable[v1.Node]
	members      stagedTable[v1.Member]
	topologies   stagedTable[v1.TopologyRevision]
	removed      stagedTable[storev1.RemovedNode]
	evicted      stagedTable[evictedID]
	freezes      stagedTable[v1.Freeze]
	tokens       stagedTable[storev1.Token]
	certificates stagedTable[v1.ExpiringCertificate]
	renderers    stagedTable[v1.Renderer]
	verifiers    stagedTable[v1.Verifier]
	acceptances  stagedTable[v1.Acceptance]
	backups      stagedTable[storev1.Backup]
	trustedHosts stagedTable[storev1.TrustedHost]

	// recorded has the request results of this entry. trimmed has the results
	// that were deleted to make room for them.
	recorded map[requestKey]*storev1.RequestRecord
	trimmed  []*storev1.RequestRecord
	// readyOwned says that d.ready is a copy that this draft may change.
	readyOwned bool
	// ordinal is the number of events in this entry so far.
	ordinal uint32
	// compares says that members compare the state after this entry.
	compares bool

	// env is the envelope of the current command. touched maps the key of each floor that the
	// command affected to the number of ready nodes before the command. frozen caches the
	// freezes.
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
		nodes:        base.nodeTable.stage(),
		members:      tableMembers.stage(txn),
		topologies:   tableTopologies.stage(txn),
		removed:      tableRemoved.stage(txn),
		evicted:      tableEvicted.stage(txn),
		freezes:      tableFreezes.stage(txn),
		tokens:       tableTokens.stage(txn),
		certificates: tableCertificates.stage(txn),
		renderers:    tableRenderers.stage(txn),
		verifiers:    tableVerifiers.stage(txn),
		acceptances:  tableAcceptances.stage(txn),
		backups:      tableBackups.stage(txn),
		trustedHosts: tableTrustedHosts.stage(txn),
		touched:      map[string]uint32{},
		recorded:     map[requestKey]*storev1.RequestRecord{},
	}
	d.index = index
	return d
}

// now returns the leader's time at the current command.
func (d *draft) now() time.Time { return d.env.GetTime().AsTime() }

func (d *draft) flush(txn *memdb.Txn) error {
	return errors.Join(
		d.members.flush(txn), d.topologies.flush(txn), d.removed.flush(txn),
		d.evicted.flush(txn), d.freezes.flush(txn), d.tokens.flush(txn), d.certificates.flush(txn),
		d.renderers.flush(txn), d.verifiers.flush(txn), d.acceptances.flush(txn), d.backups.flush(txn),
		d.trustedHosts.flush(txn),
	)
}
