package status

import (
	"maps"
	"slices"

	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addVersions reports an upgrade that is not finished. That does not degrade the cluster.
func (t *sentenceWriter) addVersions() {
	members, agents := map[string][]string{}, map[string][]string{}
	for _, m := range t.in.State.Members() {
		members[m.GetVersion()] = append(members[m.GetVersion()], m.GetName())
	}
	for _, n := range t.f.nodes {
		if !isRenamed(n) {
			agents[n.GetAgentVersion()] = append(agents[n.GetAgentVersion()], n.GetId())
		}
	}
	delete(members, "")
	delete(agents, "")
	if len(members) > 1 {
		t.add(reasons.With(reasons.New(reasons.MemberVersions), byVersion(members)...))
	}
	if len(members) == 1 {
		maps.DeleteFunc(agents, func(version string, _ []string) bool { return members[version] != nil })
		if len(agents) > 0 {
			t.add(reasons.With(reasons.New(reasons.AgentVersions), byVersion(agents)...))
		}
	}
	if behind := t.in.State.MembersBelow(fsm.Schema); len(behind) > 0 {
		t.addNew(reasons.SchemaHeld, "current", reasons.Number(t.s.GetSchema()), "members", reasons.List(behind), "schema", reasons.Number(fsm.Schema))
	}
}

// byVersion returns one reason for each version, with the names of those that run it.
func byVersion(names map[string][]string) []*v1.Reason {
	return limitedReasons(slices.Sorted(maps.Keys(names)), func(version string) *v1.Reason {
		return reasons.New(reasons.RunVersion, "version", version, "names", reasons.List(names[version]))
	})
}
