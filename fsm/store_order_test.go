package fsm_test

import (
	"slices"
	"testing"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestThePlainNameStaysWithItsStoreWhileNodesComeAndGo(t *testing.T) {
	log := lastRelease(t)
	add := func(store string, ids ...string) {
		for _, id := range ids {
			observe(log, id, &v1.ServiceClaim{Name: "imap", Storage: store, UserProxy: true}, true)
		}
	}
	remove := func(ids ...string) {
		for _, id := range ids {
			log.Must(fsm.Command(&storev1.RemoveNode{Id: id, Force: true}))
		}
	}
	want := func(when, store string) {
		t.Helper()
		s := log.Machine.State()
		var got []string
		for _, b := range planner.Cluster(s, s.Effective(), s.Time()).Traffic(nil).Answer().GetBackends() {
			if b.GetName() == "imap" || slices.Contains(b.GetAliases(), "imap") {
				got = append(got, b.GetStore())
			}
		}
		if !slices.Equal(got, []string{store}) {
			t.Errorf("%s, the name imap leads to %v, and not to %s", when, got, store)
		}
	}
	add("small", "a")
	add("large", "b", "c")
	want("before the schema rises", "large")
	log.PutMember("m1", "", schema.Sixth)
	want("afterwards", "large")
	add("small", "d", "e")
	add("new", "f", "g", "h", "i")
	want("beside larger stores", "large")
	add("large", "j")
	remove("b", "c")
	want("after its first nodes were replaced", "large")
	remove("j")
	want("after its last node has left", "small")
	add("large", "k")
	want("after its name was used again", "small")
}
