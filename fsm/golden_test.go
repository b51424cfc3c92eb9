package fsm

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

// golden is the path of a log of schema 1, with the snapshot and the hash of the resulting
// state. The first release wrote these files, and they never change.
const golden = "testdata/golden/schema1"

func TestTheGoldenLogAndSnapshotGiveTheHashBesideThem(t *testing.T) {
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
		t.Errorf("the log gives %s, it gave %s%s", got, want, stepsForARule)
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
		t.Errorf("the snapshot gives %s, it gave %s%s", got, want, stepsForARule)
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

// The fixtures of the next release are the logs of these tests, so one of them must have every
// command.
func TestALogOfTheTestsHasEveryCommand(t *testing.T) {
	m := New()
	done, refusals := map[string]bool{}, map[string]bool{}
	for _, l := range goldenLog(t) {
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
			t.Errorf("%s changes nothing in goldenLog; add it there", name)
		}
	}
	if len(refusals) < 26 {
		t.Errorf("it has refusals of %d reasons only: %v", len(refusals), sortedKeys(refusals))
	}
}
