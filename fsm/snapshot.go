package fsm

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/canonical"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// snapshotMagic is the first field of every snapshot.
const snapshotMagic = "roster snapshot"

// Snapshot is a captured state that can be written to a file.
type Snapshot struct{ state *State }

// Index returns the Raft index of the captured state.
func (s *Snapshot) Index() uint64 { return s.state.Index() }

// Schema returns the schema of the captured state, or 0 if it has no cluster.
func (s *Snapshot) Schema() uint32 { return s.state.Cluster().GetSchema() }

// WriteTo writes the state as records. Each record follows its length, which is
// a varint. The header is first, the trailer last, and the other records are
// sorted by kind.
func (s *Snapshot) WriteTo(w io.Writer) (int64, error) {
	buffered := bufio.NewWriterSize(w, 64<<10)
	var (
		written int64
		records uint64
		sum     uint32
		buf     []byte
	)
	write := func(r *storev1.SnapshotRecord) error {
		var err error
		buf = binary.AppendUvarint(buf[:0], uint64(proto.Size(r)))
		if buf, err = (proto.MarshalOptions{UseCachedSize: true, Deterministic: true}).MarshalAppend(buf, r); err != nil {
			return err
		}
		sum = crc32.Update(sum, castagnoli, buf)
		records++
		n, err := buffered.Write(buf)
		written += int64(n)
		return err
	}
	err := s.state.walk(write)
	if err == nil {
		trailer := &storev1.SnapshotTrailer{Records: records, Crc32C: sum}
		err = cmp.Or(write(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Trailer{Trailer: trailer}}), buffered.Flush())
	}
	if err != nil {
		return written, fmt.Errorf("write snapshot %d: %w", s.Index(), err)
	}
	return written, nil
}

// walk visits the whole state as snapshot records, in the order of a snapshot,
// without the trailer. It stops calling visit after an error.
func (s *State) walk(visit func(*storev1.SnapshotRecord) error) (err error) {
	put := func(r *storev1.SnapshotRecord) {
		if err == nil {
			err = visit(r)
		}
	}
	txn := s.db.Txn(false)
	header := &storev1.SnapshotHeader{
		Magic: snapshotMagic, Schema: max(1, s.cluster.GetSchema()), Index: s.index, ClusterId: s.cluster.GetId(), HasSecondaries: s.hasSecondaries,
		EventsDroppedIndex: s.eventsDropped, PlanningIndex: s.planningIndex, ZoneVersion: s.zoneVersion, FormerPlaces: s.former, Evicted: map[string]string{},
		StoreOrder: s.storeOrder,
	}
	for _, e := range tableEvicted.all(txn) {
		header.Evicted[e.caller] = e.id
	}
	put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Header{Header: header}})
	if s.cluster != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Cluster{Cluster: s.cluster}})
	}
	for _, m := range s.Members() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Member{Member: m}})
	}
	for _, t := range slices.Backward(s.Revisions()) {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Topology{Topology: t}})
	}
	for _, n := range s.Nodes() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Node{Node: n}})
	}
	for _, r := range tableRemoved.all(txn) {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_RemovedNode{RemovedNode: r}})
	}
	for _, service := range sortedKeys(s.floors) {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Floor{Floor: s.floors[service]}})
	}
	for i := range s.requests.len() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Request{Request: s.requests.at(i)}})
	}
	for _, j := range []journal[*v1.Event]{s.audit, s.events} {
		for i := range j.len() {
			put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Event{Event: j.at(i)}})
		}
	}
	s.walkWork(put)
	s.walkAccess(put)
	return err
}

// walkWork passes the records about restraints and work in progress to put.
func (s *State) walkWork(put func(*storev1.SnapshotRecord)) {
	for _, f := range s.Freezes() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Freeze{Freeze: f}})
	}
	if s.safeMode != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_SafeMode{SafeMode: s.safeMode}})
	}
	if s.override != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_SafeModeOverride{SafeModeOverride: s.override}})
	}
	for _, a := range s.approvals {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Approval{Approval: a}})
	}
	if s.order != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_RolloutOrder{RolloutOrder: s.order}})
	}
	for _, size := range s.sizes {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_PoolSize{PoolSize: size}})
	}
	if s.maintenance != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Maintenance{Maintenance: s.maintenance}})
	}
	for _, t := range s.userTables {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_UserTable{UserTable: t}})
	}
}

// walkAccess passes the records about certificates and their owners to put.
func (s *State) walkAccess(put func(*storev1.SnapshotRecord)) {
	if s.authorities != nil {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Authorities{Authorities: s.authorities}})
	}
	for _, t := range s.Tokens() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Token{Token: t}})
	}
	for _, c := range s.NotedCertificates() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_ExpiringCertificate{ExpiringCertificate: c}})
	}
	for _, r := range s.Revocations() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Revocation{Revocation: r}})
	}
	for _, r := range s.Renderers() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Renderer{Renderer: r}})
	}
	for _, v := range s.Verifiers() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Verifier{Verifier: v}})
	}
	for _, a := range tableAcceptances.all(s.db.Txn(false)) {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Acceptance{Acceptance: a}})
	}
	for _, b := range tableBackups.all(s.db.Txn(false)) {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_Backup{Backup: b}})
	}
	for _, h := range s.TrustedHosts() {
		put(&storev1.SnapshotRecord{Record: &storev1.SnapshotRecord_TrustedHost{TrustedHost: h}})
	}
}

// Hash returns a hash of the whole state. Members at the same index and with
// the same schema have equal hashes.
func (s *State) Hash() []byte {
	h := sha256.New()
	var buf []byte
	// The snapshot records are the whole state; see walk.
	_ = s.walk(func(r *storev1.SnapshotRecord) error {
		buf = canonical.Append(buf[:0], r.ProtoReflect())
		_, err := h.Write(buf)
		return err
	})
	return h.Sum(nil)
}
