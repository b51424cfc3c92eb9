package server

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protodelim"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMemberWithAnotherStateIsNamed(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		c := g.client("", g.addresses()...)
		leader, other := g.leader(), g.follower()
		states := func() map[string]v1.MemberState {
			answer, err := v1.NewClusterServiceClient(c).GetStatus(g.within(), &v1.GetStatusRequest{})
			if err != nil {
				t.Fatal(err)
			}
			states := map[string]v1.MemberState{}
			for _, m := range answer.GetStatus().GetMembers() {
				states[m.GetName()] = m.GetState()
			}
			return states
		}
		compare := func(want v1.MemberState) {
			t.Helper()
			if err := leader.member.compareStates(g.within()); err != nil {
				t.Fatal(err)
			}
			for name, state := range states() {
				if name == other.name && state != want || name != other.name && state != v1.MemberState_MEMBER_STATE_UP {
					t.Errorf("%s is %v", name, state)
				}
			}
		}
		compare(v1.MemberState_MEMBER_STATE_UP)
		alter := func(by int) {
			t.Helper()
			// Wait until no log entry is on its way to the state that is replaced.
			if err := other.member.raft.WaitApplied(g.within(), leader.member.machine.State().Index()); err != nil {
				t.Fatal(err)
			}
			if err := other.member.machine.Restore(altered(t, other.member.machine, by)); err != nil {
				t.Fatal(err)
			}
		}
		alter(7)
		compare(v1.MemberState_MEMBER_STATE_DIVERGED)
		events, _, err := leader.member.machine.State().Events(0, 0)
		if err != nil || !slices.ContainsFunc(events, func(e *v1.Event) bool {
			return e.GetKind() == "member.diverged" && e.GetMember() == other.member.ID()
		}) {
			t.Errorf("no event says so: %v, %v", events, err)
		}
		alter(-7)
		compare(v1.MemberState_MEMBER_STATE_UP)
	})
}

// altered returns a snapshot of the state in which one number of the cluster is
// different.
func altered(t *testing.T, m *fsm.Machine, by int) io.Reader {
	t.Helper()
	r, out := &bytes.Buffer{}, &bytes.Buffer{}
	if _, err := m.Snapshot().WriteTo(r); err != nil {
		t.Fatal(err)
	}
	for {
		record := &storev1.SnapshotRecord{}
		if err := protodelim.UnmarshalFrom(r, record); err != nil {
			t.Fatal(err)
		}
		if cluster := record.GetCluster(); cluster != nil {
			cluster.RoundTripMs = uint32(int(cluster.GetRoundTripMs()) + by)
		}
		if trailer := record.GetTrailer(); trailer != nil {
			trailer.Crc32C = crc32.Checksum(out.Bytes(), crc32.MakeTable(crc32.Castagnoli))
		}
		if _, err := protodelim.MarshalTo(out, record); err != nil {
			t.Fatal(err)
		}
		if record.GetTrailer() != nil {
			return out
		}
	}
}

func TestMostMembersSayWhichStateIsRight(t *testing.T) {
	for name, row := range map[string]struct {
		hashes  map[string]string
		members int
		known   []string
		want    []string
		err     error
	}{
		"all agree":                     {map[string]string{"a": "1", "b": "1", "c": "1"}, 3, nil, nil, nil},
		"one differs":                   {map[string]string{"a": "1", "b": "1", "c": "2"}, 3, nil, []string{"c"}, nil},
		"the leader differs":            {map[string]string{"a": "1", "b": "2", "c": "2"}, 3, nil, []string{"a"}, nil},
		"of two, the leader is right":   {map[string]string{"a": "2", "b": "1"}, 2, nil, []string{"b"}, nil},
		"the third would decide":        {map[string]string{"a": "2", "b": "1"}, 3, nil, nil, errUndecided},
		"one does not answer":           {map[string]string{"a": "1", "b": "1"}, 3, []string{"c"}, []string{"c"}, nil},
		"one that differed is repaired": {map[string]string{"a": "1", "b": "1", "c": "1"}, 3, []string{"c"}, nil, nil},
		"nobody but the leader speaks":  {map[string]string{"a": "1"}, 3, nil, nil, nil},
	} {
		got, err := diverging(row.hashes, row.members, "a", row.known)
		if !slices.Equal(got, row.want) || !errors.Is(err, row.err) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}
