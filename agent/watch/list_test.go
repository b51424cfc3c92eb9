package watch

import (
	"context"
	"errors"
	"slices"
	"testing"

	"roster/agent/daemon"
	"roster/agent/decide"
)

// noting is a watcher that notes its calls.
type noting struct {
	name    string
	calls   *[]string
	refusal error
}

func (n noting) note(call string) { *n.calls = append(*n.calls, n.name+" "+call) }

func (n noting) MayStart(context.Context, bool) error {
	n.note("is asked")
	return n.refusal
}

func (n noting) Observe(context.Context, *daemon.Observation, decide.Attempt) bool {
	n.note("observes")
	return n.refusal != nil
}

func (n noting) WrapChange(change func()) {
	n.note("before")
	change()
	n.note("after")
}

func listOf(watchers ...Watcher) *List {
	var kinds []Kind
	for _, w := range watchers {
		kinds = append(kinds, Kind{Open: func(Daemon) Watcher { return w }})
	}
	list := new(List)
	list.Open(kinds, Daemon{})
	return list
}

func TestWatchersAreCalledInTheOrderOfTheirKinds(t *testing.T) {
	var calls []string
	expect := func(want ...string) {
		t.Helper()
		if !slices.Equal(calls, want) {
			t.Errorf("got %q, want %q", calls, want)
		}
		calls = nil
	}
	refusal := errors.New("no permit")
	withoutMethods := struct{}{}
	list := listOf(nil, noting{name: "a", calls: &calls, refusal: refusal}, withoutMethods, noting{name: "b", calls: &calls})

	if err := list.MayStart(t.Context(), false); !errors.Is(err, refusal) {
		t.Errorf("a start gets %v", err)
	}
	expect("a is asked")

	if !list.Observe(t.Context(), new(daemon.Observation), decide.Attempt{}) {
		t.Error("the second watcher has undone the retry of the first")
	}
	expect("a observes", "b observes")

	list.WrapChange(func() { calls = append(calls, "change") })
	expect("a before", "b before", "change", "b after", "a after")
}

func TestADaemonWithoutWatchersIsNotHeld(t *testing.T) {
	var list List
	changes := 0
	list.WrapChange(func() { changes++ })
	if err := list.MayStart(t.Context(), false); err != nil || changes != 1 || list.Delivers(t.Context()) {
		t.Errorf("a start gets %v, and the change ran %d times", err, changes)
	}
}
