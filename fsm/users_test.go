package fsm

import (
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/users/usergroup"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// tableEditor returns a function that stores the next version of a table with two hosts.
func tableEditor(put func(*storev1.PutUserTable), epoch uint64) func(func(*v1.UserTable)) {
	table := &v1.UserTable{Store: "nfs", Epoch: epoch, Grouping: v1.Grouping_GROUPING_BY_NAME, Hosts: []*v1.UserHost{{Node: "a"}, {Node: "b"}}}
	return func(change func(*v1.UserTable)) {
		table = proto.CloneOf(table)
		table.Version++
		change(table)
		put(&storev1.PutUserTable{ExpectedVersion: table.GetVersion() - 1, Table: table})
	}
}

func give(h *v1.UserHost, groups usergroup.Set) { h.Owned, h.Open = groups.Bytes(), groups.Bytes() }

func TestAnEventSaysWhichGroupsMovedFromWhereAndWhy(t *testing.T) {
	b := initialised(t)
	edit := tableEditor(func(c *storev1.PutUserTable) { b.mustDo(c) }, b.m.State().Cluster().GetEpoch())
	first := usergroup.All().First
	edit(func(t *v1.UserTable) {
		give(t.Hosts[0], first(4).With(0x8b))
		t.Moves = []*v1.UserMove{{Groups: first(2).Bytes(), FromNode: "a", Cause: usergroup.CauseDrain}}
	})
	edit(func(t *v1.UserTable) {
		give(t.Hosts[0], first(4).With(0x8b).Without(first(2)))
		give(t.Hosts[1], first(2))
		t.Moves = nil
	})
	edit(func(t *v1.UserTable) { give(t.Hosts[1], first(2).With(usergroup.Test)) })
	edit(func(t *v1.UserTable) { give(t.Hosts[0], usergroup.Set{}) })
	edit(func(t *v1.UserTable) { give(t.Hosts[1], first(4).With(0x8b)) })

	events, _, err := b.m.State().Events(0, 100)
	if err != nil {
		t.Fatal(err)
	}
	events = slices.DeleteFunc(events, func(e *v1.Event) bool { return e.GetKind() != EventUsersMoved })
	want := []map[string]string{
		{"count": "5", "groups": "00-03 8b", "cause": usergroup.CauseNoOwner},
		{"count": "2", "groups": "00-01", "from": "a", "cause": usergroup.CauseDrain},
		{"count": "3", "groups": "02-03 8b", "from": "a", "cause": usergroup.CauseOff},
	}
	hasArgs := func(e *v1.Event, args map[string]string) bool {
		got := maps.Clone(e.GetMessage().GetArgs())
		delete(got, "node")
		return maps.Equal(got, args)
	}
	if !slices.EqualFunc(events, want, hasArgs) {
		t.Errorf("the events are %v", events)
	}
}

func TestARoundDuringAMoveOfItsMailboxDoesNotCount(t *testing.T) {
	b := initialised(t)
	b.nodes(1)
	edit := tableEditor(func(c *storev1.PutUserTable) { b.mustDo(c) }, b.m.State().Cluster().GetEpoch())
	accounts, rounds := []string{usergroup.Hash(v1.Grouping_GROUPING_BY_NAME, "probe")}, int64(0)
	failRound := func(when string, failures uint32) {
		t.Helper()
		rounds++
		report := failedRound("office", "node-1", rounds)
		report.Age = durationpb.New(10 * time.Second)
		report.Mailboxes = []*v1.VerifyMailbox{{Store: "nfs", Groups: []byte{1}, Accounts: accounts}}
		b.mustDo(report)
		if p := b.m.State().Verifiers()[0].GetPaths()[0]; p.GetFailures() != failures {
			t.Errorf("%s: want %d failures: %v", when, failures, p)
		}
	}
	edit(func(t *v1.UserTable) { t.Tests = &v1.TestGroup{Accounts: accounts} })
	failRound("before the visit", 1)
	b.now = b.now.Add(time.Minute)
	edit(func(t *v1.UserTable) { t.Tests.Visiting = true })
	failRound("during the visit", 1)
	edit(func(t *v1.UserTable) { t.Tests.Visiting, t.Tests.VisitTime = false, timestamppb.New(b.now) })
	failRound("across its end", 1)
	b.now = b.now.Add(time.Minute)
	failRound("after it", 2)
	edit(func(t *v1.UserTable) { give(t.Hosts[1], usergroup.Set{}.With(usergroup.Test)) })
	failRound("across the move to a trial", 2)
	b.now = b.now.Add(time.Minute)
	failRound("at the new owner", 3)
}
