package status

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// softwareState has the nodes with one mail server, by what status says about them.
type softwareState struct {
	// versions and restarts have the nodes by the running version, and by the one on disk.
	versions, restarts map[string][]string
	unknown, reloads   []string
}

// addDaemonVersions reports mixed versions of a mail server, and the nodes that need a restart.
// Neither degrades the cluster.
func (t *sentenceWriter) addDaemonVersions() {
	all := map[string]*softwareState{}
	for _, n := range slice.Filter(t.f.nodes, record.Live) {
		for _, d := range slice.Filter(n.GetDaemons(), (*v1.DaemonReport).GetRunning) {
			s := all[d.GetSoftware()]
			if s == nil {
				s = &softwareState{versions: map[string][]string{}, restarts: map[string][]string{}}
				all[d.GetSoftware()] = s
			}
			s.add(n, d)
		}
	}
	var sentences []*v1.Reason
	for _, name := range slices.Sorted(maps.Keys(all)) {
		sentences = append(sentences, all[name].sentences(name)...)
	}
	addEach(t, sentences, itself)
}

func (s *softwareState) add(n *v1.Node, d *v1.DaemonReport) {
	node := n.GetId()
	with := func(nodes []string) []string {
		if len(nodes) > 0 && nodes[len(nodes)-1] == node {
			return nodes // another instance on the same node
		}
		return append(nodes, node)
	}
	if d.GetVersion() == "" {
		s.unknown = with(s.unknown)
	} else {
		s.versions[d.GetVersion()] = with(s.versions[d.GetVersion()])
	}
	warns := func(notice record.Notice) bool { return usergroup.WarnsOfReload(notice.Notice) }
	if d.GetUsers() != nil && slices.ContainsFunc(record.Notices(n), warns) {
		return // that notice says what to do first
	}
	if d.GetProgramChanged() {
		s.restarts[d.GetDiskVersion()] = with(s.restarts[d.GetDiskVersion()])
	} else if d.GetChangedConfig() != "" {
		s.reloads = with(s.reloads)
	}
}

func (s *softwareState) sentences(software string) (all []*v1.Reason) {
	if len(s.versions) > 1 {
		all = append(all, reasons.With(reasons.New(reasons.DaemonVersions, "software", software), byVersion(s.versions)...))
	}
	// An unknown version may hide a mix. Where no node has one, the config asks for none.
	if len(s.versions) > 0 && len(s.unknown) > 0 {
		all = append(all, reasons.New(reasons.VersionUnknown, "software", software, "nodes", reasons.List(s.unknown)))
	}
	for _, version := range slices.Sorted(maps.Keys(s.restarts)) {
		all = append(all, reasons.New(reasons.NeedsRestart, "software", software, "version", version, "nodes", reasons.List(s.restarts[version])))
	}
	if len(s.reloads) > 0 {
		all = append(all, reasons.New(reasons.NeedsReload, "software", software, "nodes", reasons.List(s.reloads)))
	}
	return all
}

// seriesConflicts returns the daemons that Roster does not start, and those that run beside another
// series although Roster has not started them. danger is true if there is one of the latter.
func seriesConflicts(nodes []*v1.Node) (all []*v1.Reason, danger bool) {
	users := record.UsersOfStores(nodes)
	if len(users) == 0 {
		return nil, false
	}
	for _, n := range slice.Filter(nodes, record.Live) {
		for _, d := range n.GetDaemons() {
			if conflict := users.Conflict(n.GetId(), d); conflict != nil {
				all, danger = append(all, conflict), danger || d.GetRunning()
			}
		}
	}
	return all, danger
}

// addQueues reports the queues that drains wait for, and the moves of queues.
func (t *sentenceWriter) addQueues() {
	var all []*v1.Reason
	for _, n := range slice.Filter(t.f.nodes, record.Live) {
		if awaited := record.AwaitedQueues(n, t.in.Now); len(awaited) > 0 {
			all = append(all, awaited...)
		} else {
			all = append(all, record.UnconfirmedMessages(n)...) // they wait for an operator, also without a drain
			all = append(all, record.GrowingQueues(n)...)
		}
		if m := record.RunningQueueMove(n); m != nil {
			all = append(all, reasons.With(reasons.New(reasons.QueueMoving, "node", n.GetId(), "to", m.GetTo(),
				"messages", reasons.NumberOrEmpty(m.GetProgress().GetLeft())), record.QueueMoveFailure(n)))
		}
	}
	addEach(t, all, itself)
}

// lateCause returns why a drain has passed its deadline, as an argument of reasons.NodeDraining.
// serving are the services that do not drain yet.
func (t *sentenceWriter) lateCause(n *v1.Node, serving []string) string {
	left := record.Ending(n)
	atFloor := func(service string) bool {
		row := t.s.GetServices()[service]
		return record.Ready(n, service) && row.GetReady() <= cmp.Or(row.GetFloorInForce(), row.GetFloor())
	}
	switch {
	case !record.Live(n):
		return "down"
	case record.Observes(n):
		return "observes"
	case n.GetHostFreeze() != "" || slices.ContainsFunc(t.s.GetFreezes(), func(f *v1.Freeze) bool { return len(freeze.Services(f, n)) > 0 }):
		return "frozen"
	case slices.ContainsFunc(serving, func(service string) bool { return record.Claim(n, service).GetNeverStop() }):
		return "never_stop"
	case len(serving) > 0 && t.s.GetSafeMode() != nil:
		return "safe_mode"
	case len(serving) > 0 && t.f.paused:
		return "paused"
	case slices.ContainsFunc(serving, atFloor):
		return "floor"
	case len(serving) > 0:
		return "replacement"
	case left.Queued > 0 || left.Uncounted:
		return "queue"
	}
	return "stopping"
}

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
