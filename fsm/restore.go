package fsm

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/fsm/floor"
	"roster/fsm/topology"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// ErrSnapshot says that the data is not a complete snapshot that this build can
// read.
var ErrSnapshot = errors.New("not a whole snapshot")

// maxRecord is the maximum size of a snapshot record, in bytes.
const maxRecord = 8 << 20

// loader collects the records of a snapshot while it is read.
type loader struct {
	core
	limits       limits
	header       *storev1.SnapshotHeader
	nodes        []*v1.Node
	members      []*v1.Member
	topologies   []*v1.TopologyRevision
	removed      []*storev1.RemovedNode
	evicted      []*evictedID
	freezes      []*v1.Freeze
	tokens       []*storev1.Token
	certificates []*v1.ExpiringCertificate
	renderers    []*v1.Renderer
	verifiers    []*v1.Verifier
	acceptances  []*v1.Acceptance
	trustedHosts []*storev1.TrustedHost
	backups      []*storev1.Backup
	seen         map[requestKey]*storev1.RequestRecord
	lastFloor    string
	lastEvent    *v1.Event
	// The party of the last revocation.
	lastRevoked string
	// The field number of the last record's kind. Records are sorted by kind.
	kind int32
	// The number of records so far.
	records uint64
}

// read reads all records up to the trailer, and checks the trailer's count and
// checksum.
func (l *loader) read(r io.Reader) error {
	buffered := bufio.NewReaderSize(r, 64<<10)
	var sum uint32
	var buf []byte
	for {
		size, err := binary.ReadUvarint(buffered)
		if err != nil {
			return fmt.Errorf("it ends after record %d: %w", l.records, err)
		}
		if size > maxRecord {
			return fmt.Errorf("record %d has %d bytes", l.records, size)
		}
		buf = binary.AppendUvarint(buf[:0], size) // The checksum includes the length.
		start := len(buf)
		buf = slices.Grow(buf, int(size))[:start+int(size)]
		if _, err := io.ReadFull(buffered, buf[start:]); err != nil {
			return fmt.Errorf("it ends in record %d: %w", l.records, err)
		}
		record := &storev1.SnapshotRecord{}
		if err := proto.Unmarshal(buf[start:], record); err != nil {
			return fmt.Errorf("record %d: %w", l.records, err)
		}
		if trailer := record.GetTrailer(); trailer != nil {
			if err := l.finish(trailer, sum); err != nil {
				return err
			}
			if _, err := buffered.ReadByte(); !errors.Is(err, io.EOF) {
				return errors.New("it has data after its trailer")
			}
			return nil
		}
		if err := l.take(record); err != nil {
			return fmt.Errorf("record %d: %w", l.records, err)
		}
		sum = crc32.Update(sum, castagnoli, buf)
		l.records++
	}
}

// finish checks the complete snapshot, and computes the fields that are not in
// the records.
func (l *loader) finish(trailer *storev1.SnapshotTrailer, sum uint32) error {
	if l.header == nil {
		return errors.New("it has no header")
	}
	if trailer.GetRecords() != l.records || trailer.GetCrc32C() != sum {
		return fmt.Errorf("%w: %d records, its trailer counts %d", ErrChecksum, l.records, trailer.GetRecords())
	}
	if l.cluster.GetId() != l.header.GetClusterId() {
		return fmt.Errorf("its header has cluster id %q, but the cluster's record has %q", l.header.GetClusterId(), l.cluster.GetId())
	}
	if n := len(l.topologies); n > 0 {
		newest := l.topologies[n-1]
		if err := recoverPanic(func() error { l.setTopology(newest, topology.EffectiveOf(newest)); return nil }); err != nil {
			return err
		}
	}
	l.nodeCount, l.ready = len(l.nodes), floor.Count(l.nodes, l.floors)
	l.parts = floor.PartsAmong(l.floors)
	for _, n := range l.nodes {
		l.unconfirmed += oneIf(n.GetUnconfirmed())
	}
	return nil
}

// take adds one record. Records must be sorted by kind, and within a kind by
// key.
func (l *loader) take(record *storev1.SnapshotRecord) error {
	m := record.ProtoReflect()
	field := m.WhichOneof(m.Descriptor().Oneofs().ByName("record"))
	if field == nil {
		return errors.New("its kind is unknown")
	}
	kind := int32(field.Number())
	if kind < l.kind {
		return fmt.Errorf("a %s record is out of order", field.Name())
	}
	if (l.header == nil) != (record.GetHeader() != nil) {
		return errors.New("the header must be the first record, and occur once")
	}
	if l.header != nil && (l.cluster == nil) != (record.GetCluster() != nil) {
		return errors.New("the cluster's record must follow the header, and occur once")
	}
	l.kind = kind
	switch r := record.GetRecord().(type) {
	case *storev1.SnapshotRecord_Header:
		return l.takeHeader(r.Header)
	case *storev1.SnapshotRecord_Cluster:
		return l.takeCluster(r.Cluster)
	case *storev1.SnapshotRecord_Member:
		return l.takeMember(r.Member)
	case *storev1.SnapshotRecord_Topology:
		return l.takeTopology(r.Topology)
	case *storev1.SnapshotRecord_Node:
		return l.takeNode(r.Node)
	case *storev1.SnapshotRecord_RemovedNode:
		return l.takeRemoved(r.RemovedNode)
	case *storev1.SnapshotRecord_Floor:
		return l.takeFloor(r.Floor)
	case *storev1.SnapshotRecord_Request:
		return l.takeRequest(r.Request)
	case *storev1.SnapshotRecord_Event:
		return l.takeEvent(r.Event)
	case *storev1.SnapshotRecord_Freeze:
		return l.takeFreeze(r.Freeze)
	case *storev1.SnapshotRecord_SafeMode:
		return l.takeSafeMode(r.SafeMode)
	case *storev1.SnapshotRecord_SafeModeOverride:
		return l.takeOverride(r.SafeModeOverride)
	case *storev1.SnapshotRecord_Approval:
		return l.takeApproval(r.Approval)
	case *storev1.SnapshotRecord_RolloutOrder:
		return l.takeOrder(r.RolloutOrder)
	case *storev1.SnapshotRecord_PoolSize:
		return appendSorted(&l.sizes, r.PoolSize, (*v1.PoolSize).GetPool, maxRecord)
	case *storev1.SnapshotRecord_Maintenance:
		return l.takeMaintenance(r.Maintenance)
	case *storev1.SnapshotRecord_UserTable:
		return appendSorted(&l.userTables, r.UserTable, (*v1.UserTable).GetStore, maxRecord)
	}
	return l.takeAccess(record, field.Name())
}

// takeAccess takes the records about certificates and their owners.
func (l *loader) takeAccess(record *storev1.SnapshotRecord, kind protoreflect.Name) error {
	switch r := record.GetRecord().(type) {
	case *storev1.SnapshotRecord_Authorities:
		return l.takeAuthorities(r.Authorities)
	case *storev1.SnapshotRecord_Token:
		return l.takeToken(r.Token)
	case *storev1.SnapshotRecord_ExpiringCertificate:
		return appendSorted(&l.certificates, r.ExpiringCertificate, tableCertificates.key, l.limits.certificates)
	case *storev1.SnapshotRecord_Renderer:
		return appendSorted(&l.renderers, r.Renderer, tableRenderers.key, sharesInTable*l.limits.renderers)
	case *storev1.SnapshotRecord_Verifier:
		return appendSorted(&l.verifiers, r.Verifier, tableVerifiers.key, sharesInTable*l.limits.verifiers)
	case *storev1.SnapshotRecord_Acceptance:
		return appendSorted(&l.acceptances, r.Acceptance, tableAcceptances.key, maxAcceptances)
	case *storev1.SnapshotRecord_Backup:
		return appendSorted(&l.backups, r.Backup, tableBackups.key, len(v1.BackupKind_name))
	case *storev1.SnapshotRecord_TrustedHost:
		return appendSorted(&l.trustedHosts, r.TrustedHost, tableTrustedHosts.key, maxTrustedHosts)
	case *storev1.SnapshotRecord_Revocation:
		return l.takeRevocation(r.Revocation)
	}
	return fmt.Errorf("no reader for a %s", kind)
}
