package doctor

import (
	"net/url"
	"slices"

	"roster/fsm/location"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// fewestMembers is the number of voters that survive the loss of one.
const fewestMembers = 3

// members is open unless the members keep their quorum without any one host, and any one of several zones.
func members(in Input) *v1.ChecklistItem {
	join := run("join", "roster token create member")
	voters := slice.Filter(in.Status.GetMembers(), (*v1.StatusMember).GetVoter)
	if len(voters) < fewestMembers {
		return openIf(join, reasons.New(reasons.TooFewMembers, "count", reasons.Number(len(voters))))
	}
	hosts := nodesOfMembers(in)
	hostOf := func(m *v1.StatusMember) string {
		if n := hosts[m.GetId()]; n != nil {
			return "node " + n.GetId()
		}
		return "address " + machineOf(m)
	}
	if _, names := neededForQuorum(voters, hostOf); names != nil {
		return openIf(join, reasons.New(reasons.MembersTogether, "members", reasons.List(names)))
	}
	// With two zones, one of them always has the quorum.
	if len(location.Zones(in.State.Nodes())) < fewestMembers {
		return isClosed(nil)
	}
	zoneOf := func(m *v1.StatusMember) location.Place {
		if n := hosts[m.GetId()]; n.GetZone() != "" {
			return location.ZoneOf(n)
		}
		return location.Place{}
	}
	if place, names := neededForQuorum(voters, zoneOf); names != nil {
		return openIf(join, reasons.New(reasons.MembersTogether, "members", reasons.List(names), "zone", place.Zone))
	}
	return isClosed(nil)
}

// neededForQuorum returns a place and its voters, if the other voters are no majority. The zero place is unknown.
func neededForQuorum[P comparable](voters []*v1.StatusMember, placeOf func(*v1.StatusMember) P) (P, []string) {
	var unknown P
	for _, m := range voters {
		place := placeOf(m)
		there := slice.Filter(voters, func(other *v1.StatusMember) bool { return placeOf(other) == place })
		if place != unknown && 2*len(there) >= len(voters) {
			return place, namesOf(there)
		}
	}
	return unknown, nil
}

// machineOf returns the host in a member's address. It is empty for all loopback addresses.
func machineOf(m *v1.StatusMember) string {
	address := url.URL{Host: m.GetAddress()}
	return hostport.Machine(address.Hostname())
}

func namesOf(all []*v1.StatusMember) []string {
	return slices.Sorted(slices.Values(slice.Map(all, (*v1.StatusMember).GetName)))
}

// nodesOfMembers returns the node on the host of each member, by the member's id. A host may have no node.
func nodesOfMembers(in Input) map[string]*v1.Node {
	hosts := map[string]*v1.Node{}
	for _, n := range in.State.Nodes() {
		for _, id := range n.GetHostMembers() {
			hosts[id] = n
		}
	}
	return hosts
}

// timing is open if members that may be far apart have the timeouts for one region.
func timing(in Input) *v1.ChecklistItem {
	all, hosts := in.Status.GetMembers(), nodesOfMembers(in)
	regions := map[string]bool{}
	for _, m := range all {
		regions[hosts[m.GetId()].GetRegion()] = true
	}
	inOneRegion := len(regions) == 1 && !regions[""]
	if len(all) < 2 || inOneRegion || len(location.Regions(in.State.Nodes())) < 2 {
		return doesNotApply()
	}
	others := slice.Filter(all, func(m *v1.StatusMember) bool {
		return in.Setups[m.GetId()].GetProfile() != v1.TimingProfile_TIMING_PROFILE_WAN
	})
	if len(others) == 0 {
		return isClosed(nil)
	}
	return openIf(run("profile", setProfile), reasons.New(reasons.ProfileNotWAN, "members", reasons.List(namesOf(others))))
}

// setProfile keeps the member's other flags.
const setProfile = `echo "ROSTER_SERVER_FLAGS=$(sed -n 's/^ROSTER_SERVER_FLAGS=//p' /etc/roster/server.env | tail -1 | tr -d '"')` +
	` --profile wan --round-trip MILLISECONDS" >>/etc/roster/server.env && systemctl restart roster-server`
