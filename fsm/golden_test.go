package fsm

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

var update = flag.Bool("update", false, "write the golden files anew; only before the schema is released")

// golden is the path of a log, with the snapshot and the hash of the resulting
// state. The files of a released schema never change, and every later build
// must compute the same state from them. If this test fails for a released
// schema, the change to the code is wrong.
const golden = "testdata/golden/schema1"

func TestTheGoldenLogAndSnapshotGiveTheHashBesideThem(t *testing.T) {
	if *update {
		writeGolden(t, goldenLog(t))
	}
	raw, err := os.ReadFile(golden + ".hash")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.TrimSpace(string(raw))
	applied := New()
	for _, l := range readLog(t, golden+".log") {
		if _, err := applied.Apply(l.index, l.entry); err != nil {
			t.Fatal(err)
		}
	}
	if got := hex.EncodeToString(applied.State().Hash()); got != want {
		t.Errorf("the log gives %s, it gave %s", got, want)
	}
	snap, err := os.ReadFile(golden + ".snap")
	if err != nil {
		t.Fatal(err)
	}
	restored := New()
	if err := restored.Restore(bytes.NewReader(snap)); err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(restored.State().Hash()); got != want {
		t.Errorf("the snapshot gives %s, it gave %s", got, want)
	}
}

func writeGolden(t *testing.T, log []logEntry) {
	t.Helper()
	var raw []byte
	m := New()
	for _, l := range log {
		raw = binary.AppendUvarint(binary.AppendUvarint(raw, l.index), uint64(len(l.entry)))
		raw = append(raw, l.entry...)
		if _, err := m.Apply(l.index, l.entry); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(filepath.Dir(golden), 0o755); err != nil {
		t.Fatal(err)
	}
	for suffix, content := range map[string][]byte{
		".log": raw, ".snap": snapshotOf(t, m), ".hash": []byte(hex.EncodeToString(m.State().Hash()) + "\n"),
	} {
		if err := os.WriteFile(golden+suffix, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// readLog reads the entries of a log. Each has an index, a length and its
// bytes.
func readLog(t testing.TB, path string) []logEntry {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	r := bufio.NewReader(file)
	var log []logEntry
	for {
		index, err := binary.ReadUvarint(r)
		if errors.Is(err, io.EOF) {
			return log
		}
		size, err2 := binary.ReadUvarint(r)
		if err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		entry := make([]byte, size)
		if _, err := io.ReadFull(r, entry); err != nil {
			t.Fatal(err)
		}
		log = append(log, logEntry{index, entry})
	}
}

// The golden log must contain every command, both successful and refused.
func TestTheGoldenLogHoldsEveryCommand(t *testing.T) {
	m := New()
	done, refusals := map[string]bool{}, map[string]bool{}
	for _, l := range readLog(t, golden+".log") {
		results, err := m.Apply(l.index, l.entry)
		if err != nil {
			t.Fatal(err)
		}
		envelopes, err := decodeEntry(l.entry)
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range results {
			if r.GetRefusal() != nil {
				refusals[r.GetRefusal().GetReason().GetCode()] = true
			} else if r.GetChanged() {
				done[commandName(envelopes[i])] = true
			}
		}
	}
	fields := (&storev1.Command{}).ProtoReflect().Descriptor().Oneofs().ByName("command").Fields()
	for i := range fields.Len() {
		if name := string(fields.Get(i).Name()); !done[name] {
			t.Errorf("%s is not in it", name)
		}
	}
	if len(refusals) < 26 {
		t.Errorf("it has refusals of %d reasons only: %v", len(refusals), sortedKeys(refusals))
	}
}
