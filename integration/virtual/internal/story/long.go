package story

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// DrawLong returns the long story of a seed. It has a small cluster with the default times, and two or
// three troubles that last minutes. The operator ends no wait. So it shows what Roster does by itself
// with a fault beside another one, or after one.
func DrawLong(seed uint64) Story {
	d := &drawing{rng: random(seed, 4)}
	d.drawSmallCluster(seed)
	at := d.seconds(2, 10)
	for i := range pick(d, []int{2, 2, 2, 3}) {
		lasts := d.seconds(70, 150)
		if d.oneIn(10) {
			lasts = d.seconds(320, 360) // longer than replace_after
		}
		trouble := pick(d, troubles)
		if i == 1 && !d.oneIn(3) {
			trouble = (*drawing).survivorIsLost
		}
		trouble(d, at, lasts)
		if d.oneIn(2) {
			at += d.seconds(0, 40)
		} else {
			at += lasts + d.seconds(5, 40)
		}
	}
	d.drawSessions()
	slices.SortStableFunc(d.Steps, byTime)
	return d.Story
}

func (d *drawing) drawSmallCluster(seed uint64) {
	d.Cluster = Cluster{Seed: seed, Services: []string{"imap"}, RoundTrip: 200, Patient: true, IdleCheck: d.oneIn(3)}
	if d.oneIn(4) {
		d.Cluster.Users = pick(d, []string{"fence", "fence", "fence", "manual"})
	}
	d.Cluster.Combined = d.Cluster.Users == "" && !d.Cluster.IdleCheck && d.oneIn(3)
	count := pick(d, []int{2, 3, 3, 3, 3, 4, 4, 4, 5, 5, 7})
	twoStores, slow, unequal := count >= 4 && d.oneIn(2), d.oneIn(3), d.oneIn(4)
	for i := range count {
		h := Host{ID: fmt.Sprint("mail-", i+1), Region: "a", Zone: fmt.Sprint("a", i+1), Store: "a"}
		if twoStores && i%2 == 1 {
			h.Store = "b"
		}
		if slow {
			h.Start = d.seconds(8, 40)
		}
		if unequal && d.oneIn(2) {
			h.Capacity = 2 * Target
		}
		d.Hosts = append(d.Hosts, h)
	}
	d.addPlainTopology()
}

// addPlainTopology adds a topology with a pool for each store, and chooses a load that each can carry.
func (d *drawing) addPlainTopology() {
	t := &v1.Topology{Name: "t1", Dns: &v1.Dns{Zone: Zone, Ttl: durationpb.New(2 * time.Second)}}
	smallest, serving := len(d.Hosts), 0
	for _, store := range d.Stores() {
		hosts := len(d.hostsOf(store))
		count := min(hosts, pick(d, []int{1, 1, 2, 2, 2, 3, hosts}))
		p := counted(store, []string{"imap"}, count)
		p.Where = map[string]*v1.LabelValues{"store": {Values: []string{store}}}
		if d.Cluster.Users != "" {
			p.Users = v1.Grouping_GROUPING_BY_NAME
		}
		t.Pools = append(t.Pools, p)
		smallest, serving = min(smallest, count), serving+count
	}
	if serving < len(d.Hosts) && d.oneIn(3) { // the other hosts are no spares, but may stand in
		d.Cluster.Services = append(d.Cluster.Services, "smtp-inbound")
		t.Pools = append(t.Pools, &v1.Pool{Name: "rest", Services: []string{"smtp-inbound"}, Size: &v1.Pool_All{All: true}})
	}
	if serving > 1 && d.oneIn(4) {
		t.Services = []*v1.Service{{Name: "imap", Floor: proto.Uint32(2)}}
	}
	if d.oneIn(3) { // no schedule lasts as long as the default
		t.Policy = &v1.Policy{SafeModeMax: durationpb.New(time.Minute)}
	}
	if d.Cluster.Users == "" && d.oneIn(2) {
		d.Cluster.Load = uint32(smallest * Target * pick(d, []int{40, 60, 75, 90}) / 100)
	}
	d.Topologies = []Topology{{t.GetName(), topology.Format(t)}}
}

func (s Story) hostsOf(store string) (ids []string) {
	for _, h := range s.Hosts {
		if h.Store == store {
			ids = append(ids, h.ID)
		}
	}
	return ids
}
