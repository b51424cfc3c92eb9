package fsm

import (
	"bytes"
	"encoding/binary"
	"maps"
	"os"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	storev1 "roster/proto/roster/store/v1"
)

// goldenEntries returns valid entries as seeds.
func goldenEntries(f *testing.F) []logEntry { return readLog(f, golden+".log") }

// goldenMachine has the state of the golden snapshot.
var goldenMachine = sync.OnceValue(func() *Machine {
	snap, err := os.ReadFile(golden + ".snap")
	if err != nil {
		panic(err)
	}
	m := New()
	if err := m.Restore(bytes.NewReader(snap)); err != nil {
		panic(err)
	}
	return m
})

// goldenState returns a machine with the state of the golden snapshot. It copies no records, so
// that a fuzz target runs often.
func goldenState() *Machine {
	m := goldenMachine()
	return &Machine{limits: m.limits, db: m.db.Snapshot(), seen: maps.Clone(m.seen), state: m.state, changed: make(chan struct{})}
}

// FuzzApply applies random bytes as an entry. The result must be an error or
// results, never a panic. After an error, the state must be unchanged.
func FuzzApply(f *testing.F) {
	for _, l := range goldenEntries(f) {
		f.Add(l.entry)
	}
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, entry []byte) {
		m := goldenState()
		before := m.State()
		if _, err := m.Apply(1000, entry); err != nil && m.State() != before {
			t.Fatal("the state changed by a broken entry")
		}
	})
}

// FuzzCommand applies random commands in a valid envelope, each several times,
// to a machine with some history. It then restores a snapshot of the result.
func FuzzCommand(f *testing.F) {
	for _, l := range goldenEntries(f) {
		envelopes, err := decodeEntry(l.entry)
		if err != nil {
			f.Fatal(err)
		}
		for _, env := range envelopes {
			raw, err := proto.Marshal(env.GetCommand())
			if err != nil {
				f.Fatal(err)
			}
			f.Add(raw)
		}
	}
	// An empty command of each kind must be refused, or do no harm.
	kinds := (&storev1.Command{}).ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
	for i := range kinds.Len() {
		c := &storev1.Command{}
		c.ProtoReflect().Set(kinds.Get(i), c.ProtoReflect().NewField(kinds.Get(i)))
		raw, err := proto.Marshal(c)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		c := &storev1.Command{}
		if proto.Unmarshal(raw, c) != nil || c.GetCommand() == nil {
			return
		}
		m := goldenState()
		for i := range uint64(2) {
			env := &storev1.Envelope{Schema: Schema, ClusterId: clusterID, Caller: operator, Time: timestamppb.New(began), Command: c, RequestId: requestID(500 + i)}
			entry, err := EncodeEntry([]*storev1.Envelope{env})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := m.Apply(1000+i, entry); err != nil {
				t.Fatalf("a command in a sound envelope is a broken invariant: %v", err)
			}
		}
		other := New()
		if err := other.Restore(bytes.NewReader(snapshotOf(t, m))); err != nil {
			t.Fatalf("what it made cannot be restored: %v", err)
		}
		if !bytes.Equal(m.State().Hash(), other.State().Hash()) {
			t.Fatal("the restored state is another one")
		}
		for _, n := range m.State().Nodes() {
			Assignments(n)
			Endpoints(n)
		}
	})
}

// FuzzEnvelope decodes random bytes as an entry, and encodes the result again.
func FuzzEnvelope(f *testing.F) {
	for _, l := range goldenEntries(f) {
		f.Add(l.entry)
	}
	f.Fuzz(func(t *testing.T, entry []byte) {
		envelopes, err := decodeEntry(entry)
		if err != nil {
			return
		}
		again, err := EncodeEntry(envelopes)
		if err != nil {
			t.Fatalf("what was decoded cannot be encoded: %v", err)
		}
		twice, err := decodeEntry(again)
		if err != nil || len(twice) != len(envelopes) {
			t.Fatalf("%d of %d commands, %v", len(twice), len(envelopes), err)
		}
		for i := range twice {
			if !proto.Equal(twice[i], envelopes[i]) {
				t.Fatalf("command %d changed on the way", i)
			}
		}
	})
}

// FuzzRestore restores random bytes, once unchanged and once with a correct
// trailer. The result must be an error and the old state, or a state that can
// be written and read again.
func FuzzRestore(f *testing.F) {
	snap := snapshotOf(f, goldenState())
	f.Add(snap, false)
	f.Add(snap, true)
	f.Add(snapshotOf(f, New()), true)
	f.Add(snapshotOf(f, withAllRecords(f).m), true)
	f.Fuzz(func(t *testing.T, raw []byte, sealed bool) {
		if sealed {
			if raw = reseal(t, raw); raw == nil {
				return
			}
		}
		m := New()
		before := m.State()
		if err := m.Restore(bytes.NewReader(raw)); err != nil {
			if m.State() != before {
				t.Fatal("the state changed by a bad snapshot")
			}
			return
		}
		other := New()
		if err := other.Restore(bytes.NewReader(snapshotOf(t, m))); err != nil {
			t.Fatalf("what was restored cannot be restored again: %v", err)
		}
		if !bytes.Equal(m.State().Hash(), other.State().Hash()) {
			t.Fatal("the second state is another one")
		}
		for _, n := range m.State().Nodes() {
			Assignments(n)
			Endpoints(n)
		}
	})
}

// reseal adds a correct trailer to the records that can be read from raw. It
// returns nil if there are none.
func reseal(t testing.TB, raw []byte) []byte {
	var whole []*storev1.SnapshotRecord
	for len(raw) > 0 {
		size, n := binary.Uvarint(raw)
		if n <= 0 || size > uint64(len(raw)-n) {
			break
		}
		record := &storev1.SnapshotRecord{}
		if proto.Unmarshal(raw[n:n+int(size)], record) != nil {
			break
		}
		raw = raw[n+int(size):]
		if record.GetTrailer() == nil {
			whole = append(whole, record)
		}
	}
	if len(whole) == 0 {
		return nil
	}
	return seal(t, whole)
}
