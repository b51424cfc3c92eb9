package fsm

import (
	"bytes"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

func TestTheHashIsOverEverything(t *testing.T) {
	b := withAllRecords(t)
	want := b.m.State().Hash()
	for name, change := range map[string]func(*storev1.SnapshotRecord){
		"an event's actor": func(r *storev1.SnapshotRecord) {
			if r.GetEvent() != nil {
				r.GetEvent().Actor = "other"
			}
		},
		"a node's label": func(r *storev1.SnapshotRecord) {
			if r.GetNode() != nil {
				r.GetNode().Labels = map[string]string{"a": "b"}
			}
		},
		"a result": func(r *storev1.SnapshotRecord) {
			if r.GetRequest() != nil {
				r.GetRequest().GetResult().Changed = !r.GetRequest().GetResult().GetChanged()
			}
		},
		"an evicted id": func(r *storev1.SnapshotRecord) {
			if r.GetHeader() != nil {
				r.GetHeader().Evicted[operator] = requestID(999)
			}
		},
	} {
		all := records(t, snapshotOf(t, b.m))
		for _, r := range all {
			change(r)
		}
		m := newMachine(b.m.limits)
		if err := m.Restore(bytes.NewReader(seal(t, all))); err != nil {
			t.Fatal(err)
		}
		if bytes.Equal(m.State().Hash(), want) {
			t.Errorf("%s is not in the hash", name)
		}
	}
}
