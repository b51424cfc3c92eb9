package story

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// The ways in which the clients of long sessions find a node.
const (
	ViaHAProxy = "haproxy"
	ViaNginx   = "nginx"
	ViaDNS     = "dns"
	// ViaSticky is an HAProxy that sends a client to its last node, if that one takes clients.
	ViaSticky = "sticky"
	// ViaRegion is the DNS name of the client's region.
	ViaRegion = "region"
)

var vias = []string{ViaHAProxy, ViaNginx, ViaDNS, ViaSticky, ViaRegion}

func (s *Story) checkSessions() error {
	c := s.Cluster
	switch {
	case c.Sessions == 0 && (c.Via != "" || c.Busy != 0 || slices.ContainsFunc(sessionVerbs, s.Has)):
		return fmt.Errorf("`via`, `busy` and the steps %v need long sessions; fix: add `sessions=300` to the line `cluster`", sessionVerbs)
	case c.Sessions != 0 && (c.Users != "" || c.Load != 0 || !slices.Contains(c.Services, "imap")):
		return errors.New("only imap without `users` and `load` has long sessions; fix: remove `sessions`")
	case c.Via == ViaRegion && len(s.Regions()) == 0:
		return errors.New("no host has a region; fix: add `region=a` to each")
	}
	return nil
}

// drawSessions gives some schedules long sessions, and most of those the key rebalance_sessions. It has its own
// source of chance, and leaves the other schedules as they are.
func (d *drawing) drawSessions() {
	d.rng = random(d.Cluster.Seed, 6)
	if !d.oneIn(4) || d.Cluster.Users != "" || d.Cluster.Load != 0 || d.Cluster.Schema != 0 {
		return
	}
	d.Cluster.Sessions = pick(d, []uint32{100, 300, 300, 600})
	d.Cluster.Via = pick(d, append([]string{ViaHAProxy, ViaHAProxy, ViaNginx}, vias...))
	if d.oneIn(5) {
		return
	}
	for i := range d.Topologies {
		if i == 0 || !d.oneIn(5) {
			d.Topologies[i].Source = withRebalancing(d.Topologies[i], d.seconds(10, 30))
		}
	}
	if d.oneIn(4) {
		return
	}
	// The steps begin while Roster fills an empty host.
	d.Hosts[d.rng.IntN(2)].Empty = true
	later := d.seconds(30, 80)
	for i := range d.Steps {
		d.Steps[i].At += later
	}
	if d.oneIn(3) {
		verb, o := SlowLogins, Options{}
		if d.oneIn(2) {
			verb, o = Miscount, Options{"total": fmt.Sprint(d.Cluster.Sessions * pick(d, []uint32{0, 1, 100}))}
		}
		d.addLasting(verb, d.someHosts(1), d.seconds(1, 75), d.seconds(60, 180), o)
	}
}

// withRebalancing returns the file of a topology in which imap has rebalance_sessions, if a pool has it.
func withRebalancing(file Topology, idle time.Duration) []byte {
	t, err := topology.Parse(file.Name, file.Source)
	if err != nil {
		panic(err)
	}
	if certain(t, "imap") == 0 {
		return file.Source
	}
	i := slices.IndexFunc(t.GetServices(), func(s *v1.Service) bool { return s.GetName() == "imap" })
	if i < 0 {
		i, t.Services = len(t.Services), append(t.Services, &v1.Service{Name: "imap"})
	}
	imap := t.GetServices()[i]
	if timeout := imap.GetDrainTimeout(); timeout != nil {
		idle = min(idle, timeout.AsDuration())
	}
	imap.DrainIdle, imap.RebalanceSessions = durationpb.New(idle), true
	return topology.Format(t)
}
