package view

import (
	"fmt"

	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/english"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Snapshot returns the summary of a snapshot.
func Snapshot(look Look, s *storev1.SnapshotSummary) string {
	t := look.table("", "") // without a header
	t.Row("cluster", fmt.Sprintf("%s (%s)", s.GetCluster().GetName(), s.GetCluster().GetId()))
	t.Row("index", fmt.Sprintf("%d, at %s", s.GetIndex(), word.Time(s.GetTime())))
	t.Row("size", fmt.Sprintf("%d bytes, schema %d", s.GetSizeBytes(), s.GetSchema()))
	topology := "none"
	if s.GetTopology() != nil {
		topology = fmt.Sprintf("%s, revision %d; %s kept", s.GetTopology().GetName(), s.GetTopology().GetRevision(), english.Count(s.GetRevisions(), "revision"))
	}
	t.Row("topology", topology)
	t.Row("nodes", fmt.Sprintf("%d, with %s", s.GetNodes(), english.Count(s.GetAssignments(), "assignment")))
	t.Row("members", word.List(slice.Map(s.GetMembers(), (*v1.Member).GetName)))
	t.Row("freezes", s.GetFreezes())
	t.Row("events", s.GetEvents())
	t.Row("state hash", s.GetStateHash())
	return t.String()
}
