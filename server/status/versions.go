package status

import (
	"maps"
	"slices"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// softwareState has the nodes with one mail server, by what status says about them.
type softwareState struct {
	// versions and restarts have the nodes by the running version, and by the one on disk.
	versions, restarts map[string][]string
	unknown, reloads   []string
}

// daemonVersions returns mixed versions of a mail server, and the nodes that need a restart.
// Neither degrades the cluster.
func (t *sources) daemonVersions() []*problem {
	all := map[string]*softwareState{}
	for _, n := range slice.Filter(t.f.nodes, node.Live) {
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
	return some(sentences, note)
}

func (s *softwareState) add(n *v1.Node, d *v1.DaemonReport) {
	id := n.GetId()
	with := func(nodes []string) []string {
		if len(nodes) > 0 && nodes[len(nodes)-1] == id {
			return nodes // another instance on the same node
		}
		return append(nodes, id)
	}
	if d.GetVersion() == "" {
		s.unknown = with(s.unknown)
	} else {
		s.versions[d.GetVersion()] = with(s.versions[d.GetVersion()])
	}
	if wouldFailAfterARestart(n, d) {
		return // that notice says what to do first
	}
	if d.GetProgramChanged() {
		s.restarts[d.GetDiskVersion()] = with(s.restarts[d.GetDiskVersion()])
	} else if d.GetChangedConfig() != "" {
		s.reloads = with(s.reloads)
	}
}

// wouldFailAfterARestart reports whether an agent warns that the files on disk would not work for a daemon.
func wouldFailAfterARestart(n *v1.Node, d *v1.DaemonReport) bool {
	isOfDaemon := func(service string) bool { return node.Claim(n, service).GetDaemon() == d.GetName() }
	return slices.ContainsFunc(node.Notices(n), func(notice node.Notice) bool {
		cannotStart := notice.GetCode() == health.WarnCannotStart && slices.ContainsFunc(notice.Services, isOfDaemon)
		cannotReload := d.GetUsers() != nil && usergroup.WarnsOfReload(notice.Notice)
		return cannotStart || cannotReload
	})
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
// series although Roster has not started them. Only the latter are faults.
func seriesConflicts(nodes []*v1.Node) (all []*problem) {
	users := node.UsersOfStores(nodes)
	if len(users) == 0 {
		return nil
	}
	for _, n := range slice.Filter(nodes, node.Live) {
		for _, d := range n.GetDaemons() {
			if conflict := users.Conflict(n.GetId(), d); conflict != nil {
				all = append(all, faultIf(d.GetRunning(), conflict))
			}
		}
	}
	return problems.Limited(all)
}

// versions returns an upgrade that is not finished. That does not degrade the cluster.
func (t *sources) versions() []*problem {
	var all []*v1.Reason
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
		all = append(all, reasons.With(reasons.New(reasons.MemberVersions), byVersion(members)...))
	}
	if len(members) == 1 {
		maps.DeleteFunc(agents, func(version string, _ []string) bool { return members[version] != nil })
		if len(agents) > 0 {
			all = append(all, reasons.With(reasons.New(reasons.AgentVersions), byVersion(agents)...))
		}
	}
	if behind := t.in.State.MembersBelow(fsm.Schema); len(behind) > 0 {
		all = append(all, reasons.New(reasons.SchemaHeld, "current", reasons.Number(t.s.GetSchema()), "members", reasons.List(behind),
			"schema", reasons.Number(fsm.Schema)))
	}
	return notes(all...)
}

// byVersion returns one reason for each version, with the names of those that run it.
func byVersion(names map[string][]string) []*v1.Reason {
	return limitedReasons(slices.Sorted(maps.Keys(names)), func(version string) *v1.Reason {
		return reasons.New(reasons.RunVersion, "version", version, "names", reasons.List(names[version]))
	})
}
