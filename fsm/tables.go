package fsm

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/hashicorp/go-memdb"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// table describes the records of one kind that have a key. Sequences (events, request
// results) are journals, single records are fields of State, and nodes have a nodeTable.
type table[T any] struct {
	name string
	key  func(*T) string
	// index returns the Raft index of a record's last change. Only changedAfter needs it.
	index func(*T) uint64
}

var (
	tableMembers      = table[v1.Member]{name: "members", key: (*v1.Member).GetId}
	tableTopologies   = table[v1.TopologyRevision]{name: "topologies", key: topologyKey}
	tableRemoved      = table[storev1.RemovedNode]{name: "removed", key: removedKey, index: (*storev1.RemovedNode).GetIndex}
	tableEvicted      = table[evictedID]{name: "evicted", key: evictedKey}
	tableFreezes      = table[v1.Freeze]{name: "freezes", key: (*v1.Freeze).GetId}
	tableTokens       = table[storev1.Token]{name: "tokens", key: tokenKey}
	tableRenderers    = table[v1.Renderer]{name: "renderers", key: (*v1.Renderer).GetName}
	tableVerifiers    = table[v1.Verifier]{name: "verifiers", key: (*v1.Verifier).GetName}
	tableAcceptances  = table[v1.Acceptance]{name: "acceptances", key: (*v1.Acceptance).GetItem}
	tableBackups      = table[storev1.Backup]{name: "backups", key: backupKey}
	tableTrustedHosts = table[storev1.TrustedHost]{name: "trusted_hosts", key: (*storev1.TrustedHost).GetName}
	// tableCertificates has the certificates that expire soon.
	tableCertificates = table[v1.ExpiringCertificate]{name: "certificates", key: (*v1.ExpiringCertificate).GetIdentity}
)

const (
	byID = "id"
	// byIndex orders records by the Raft index of their last change.
	byIndex = "index"
)

// evictedID is the newest deleted request id of a caller.
type evictedID struct{ caller, id string }

// keyIndexer is a database index over a string key of the record.
type keyIndexer[T any] func(*T) string

func (k keyIndexer[T]) FromObject(obj any) (bool, []byte, error) {
	return true, []byte(k(obj.(*T))), nil
}

func (k keyIndexer[T]) FromArgs(args ...any) ([]byte, error) {
	if len(args) == 1 {
		if key, ok := args[0].(string); ok {
			return []byte(key), nil
		}
	}
	return nil, fmt.Errorf("want one string, got %d arguments", len(args))
}

// numberKey returns a key for a number. Keys sort in the same order as numbers.
func numberKey(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }

func topologyKey(t *v1.TopologyRevision) string { return numberKey(t.GetRevision()) }
func removedKey(r *storev1.RemovedNode) string  { return removedKeyOf(r.GetId(), r.GetInstance()) }
func removedKeyOf(id, instance string) string   { return id + "\x00" + instance }
func tokenKey(t *storev1.Token) string          { return t.GetToken().GetId() }
func evictedKey(e *evictedID) string            { return e.caller }

// newDB returns an empty database.
func newDB() *memdb.MemDB {
	schema := &memdb.DBSchema{Tables: map[string]*memdb.TableSchema{}}
	for _, t := range []*memdb.TableSchema{
		tableMembers.schema(), tableTopologies.schema(), tableRemoved.schema(),
		tableEvicted.schema(), tableFreezes.schema(), tableTokens.schema(), tableCertificates.schema(),
		tableRenderers.schema(), tableVerifiers.schema(), tableAcceptances.schema(), tableBackups.schema(),
		tableTrustedHosts.schema(),
	} {
		schema.Tables[t.Name] = t
	}
	return must(memdb.NewMemDB(schema))
}

func (t table[T]) schema() *memdb.TableSchema {
	indexes := map[string]*memdb.IndexSchema{byID: {Name: byID, Unique: true, Indexer: keyIndexer[T](t.key)}}
	if t.index != nil {
		key := func(row *T) string { return numberKey(t.index(row)) }
		indexes[byIndex] = &memdb.IndexSchema{Name: byIndex, Indexer: keyIndexer[T](key)}
	}
	return &memdb.TableSchema{Name: t.name, Indexes: indexes}
}

// must returns v. It panics on an error, which can only mean that the schema in
// newDB is wrong.
func must[T any](v T, err error) T {
	if err != nil {
		panic(fmt.Sprintf("wrong database schema: %v", err))
	}
	return v
}

// find returns the record with a given key, or nil.
func (t table[T]) find(txn *memdb.Txn, key string) *T {
	row, _ := must(txn.First(t.name, byID, key)).(*T)
	return row
}

// all returns the records of a table, sorted by key.
func (t table[T]) all(txn *memdb.Txn) []*T { return collect[T](must(txn.Get(t.name, byID))) }

// changedAfter returns the records that changed after a Raft index, in order of change.
func (t table[T]) changedAfter(txn *memdb.Txn, index uint64) []*T {
	if index == math.MaxUint64 {
		return nil
	}
	return collect[T](must(txn.LowerBound(t.name, byIndex, numberKey(index+1))))
}

func collect[T any](it memdb.ResultIterator) (rows []*T) {
	for row := it.Next(); row != nil; row = it.Next() {
		rows = append(rows, row.(*T))
	}
	return rows
}

// replace deletes all records of a table and inserts the given ones.
func (t table[T]) replace(txn *memdb.Txn, rows []*T) error {
	if _, err := txn.DeleteAll(t.name, byID); err != nil {
		return err
	}
	for _, row := range rows {
		if err := txn.Insert(t.name, row); err != nil {
			return fmt.Errorf("put into %s: %w", t.name, err)
		}
	}
	return nil
}

// stagedTable is a table with the changes of the entry that is being applied. The
// changes are stored separately and written together at the end. That is much
// faster than reads from a transaction with pending writes.
type stagedTable[T any] struct {
	table table[T]
	base  tableVersion[T]
	// Changed records by key. nil means that the record was deleted.
	rows map[string]*T
}

// tableVersion has the records of a table in one state.
type tableVersion[T any] interface {
	find(key string) *T
	all() []*T
}

// storedRecords is one version of a table of the database.
type storedRecords[T any] struct {
	table table[T]
	txn   *memdb.Txn
}

func (s storedRecords[T]) find(key string) *T { return s.table.find(s.txn, key) }
func (s storedRecords[T]) all() []*T          { return s.table.all(s.txn) }

// stage is like table.stage. The changes go to nodeTable.with, and not to flush.
func (t nodeTable) stage() stagedTable[v1.Node] {
	return stagedTable[v1.Node]{table: table[v1.Node]{key: (*v1.Node).GetId}, base: t, rows: map[string]*v1.Node{}}
}

func (t table[T]) stage(base *memdb.Txn) stagedTable[T] {
	return stagedTable[T]{table: t, base: storedRecords[T]{t, base}, rows: map[string]*T{}}
}

func (s *stagedTable[T]) get(key string) *T {
	if row, ok := s.rows[key]; ok {
		return row
	}
	return s.base.find(key)
}

func (s *stagedTable[T]) put(row *T) { s.rows[s.table.key(row)] = row }

func (s *stagedTable[T]) drop(key string) { s.rows[key] = nil }

// list returns all records with the staged changes, sorted by key.
func (s *stagedTable[T]) list() []*T {
	rows := s.base.all()
	if len(s.rows) == 0 {
		return rows
	}
	rows = slices.DeleteFunc(rows, func(row *T) bool {
		_, changed := s.rows[s.table.key(row)]
		return changed
	})
	for _, row := range s.rows {
		if row != nil {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b *T) int { return cmp.Compare(s.table.key(a), s.table.key(b)) })
	return rows
}

// dropFunc deletes the records for which del returns true. It returns how many are left.
func (s *stagedTable[T]) dropFunc(del func(*T) bool) (left int) {
	for _, row := range s.list() {
		if del(row) {
			s.drop(s.table.key(row))
		} else {
			left++
		}
	}
	return left
}

// flush writes the staged changes to the database.
func (s *stagedTable[T]) flush(txn *memdb.Txn) error {
	for _, k := range sortedKeys(s.rows) {
		row := s.rows[k]
		if row != nil {
			if err := txn.Insert(s.table.name, row); err != nil {
				return fmt.Errorf("put %q into %s: %w", k, s.table.name, err)
			}
			continue
		}
		if old := s.base.find(k); old != nil {
			if err := txn.Delete(s.table.name, old); err != nil {
				return fmt.Errorf("delete %q from %s: %w", k, s.table.name, err)
			}
		}
	}
	return nil
}

// sortedKeys returns the keys of a map in order. This package must use it
// wherever the order could affect the state, because Go's map order is random.
func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
