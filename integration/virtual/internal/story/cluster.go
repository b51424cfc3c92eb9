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

// shape is a family of topologies.
type shape int

const (
	// onePool gives all services to one pool.
	onePool shape = iota
	// twoPools gives imap and another service a pool each.
	twoPools
	// twoStores has a pool for each store.
	twoStores
	// scaled has a pool that follows its load, and one with the other nodes.
	scaled
	// models has the pools of the examples, with all five services.
	models
)

// heldSchema is the schema at which a cluster stays during an upgrade: that of the last release.
const heldSchema = 5

// mostScaled is the `max` of a pool with `scale`.
const mostScaled = 5

// policy has the values of a policy that are drawn.
type policy struct {
	repair, rebalance v1.Automation
	drainDelay        time.Duration
}

func (d *drawing) drawCluster(seed uint64) {
	d.shape = pick(d, []shape{onePool, onePool, twoPools, twoStores, twoStores, scaled, models})
	if d.has(Load) || d.has(Claim, Approve) && d.oneIn(2) {
		d.shape = scaled
	}
	d.Cluster = Cluster{Seed: seed, RoundTrip: pick(d, []uint32{100, 200, 200, 200}), Writes: !d.has(Restore) && d.oneIn(6), Patient: d.oneIn(20)}
	if d.has(MaxSchema) {
		d.Cluster.Schema = heldSchema
	}
	d.policy = policy{drainDelay: pick(d, []time.Duration{0, 5, 5, 5, 6, 8}) * time.Second}
	if !d.has(MaxSchema) { // newer schemas refuse a delay that is too short for the zone's TTL
		d.policy.drainDelay = max(d.policy.drainDelay, 4*time.Second)
	}
	if d.has(Approve) || d.has(Join) && d.oneIn(2) || d.oneIn(10) {
		const auto, approve = v1.Automation_AUTOMATION_AUTO, v1.Automation_AUTOMATION_APPROVE
		choice := pick(d, [][2]v1.Automation{{auto, approve}, {approve, auto}, {approve, approve}, {approve, approve}})
		d.policy.repair, d.policy.rebalance = choice[0], choice[1]
	}
	d.drawUsers()
	d.Cluster.Latency = pick(d, []time.Duration{0, 1, 5, 20, 40}) * time.Millisecond
	d.Cluster.Combined = d.Cluster.Users == "" && d.oneIn(2)
	d.drawHosts()
	d.addTopology(false)
}

func (d *drawing) drawUsers() {
	if !d.has(MaxSchema) && (d.has(BreakGuard, FailFence, ConfirmOff) || d.oneIn(6)) {
		d.Cluster.Users = pick(d, []string{"fence", "fence", "manual"})
	}
}

// withUsers gives the pools of imap one grouping, if the story has users.
func (d *drawing) withUsers(pools []*v1.Pool) []*v1.Pool {
	by := v1.Grouping_GROUPING_BY_NAME
	if d.oneIn(4) {
		by = pick(d, []v1.Grouping{v1.Grouping_GROUPING_UNSPECIFIED, v1.Grouping_GROUPING_OFF, v1.Grouping_GROUPING_BY_DOMAIN})
	}
	for _, p := range pools {
		if d.Cluster.Users != "" && slices.Contains(p.GetServices(), "imap") {
			p.Users = by
		}
	}
	return pools
}

func (d *drawing) drawHosts() {
	second := pick(d, []string{"webdav", "smtp-inbound", "exchange", "smtp-inbound"})
	if d.has(DeferMail, MoveQueue) {
		second = "smtp-inbound"
	} else if d.has(FailSender) {
		second = Outbound
	}
	d.Cluster.Services = []string{"imap", second}
	count := [...]int{onePool: 2, twoPools: 3, twoStores: 3, scaled: 5, models: 5}[d.shape]
	switch d.shape {
	case onePool:
		count += d.rng.IntN(6)
	case models:
		d.Cluster.Services = modelServices
		fallthrough
	default:
		count += d.rng.IntN(3)
	}
	for range count {
		d.addHost(false)
	}
	if d.oneIn(3) {
		for i, place := range d.rng.Perm(count)[:min(count, len(Members))] {
			d.Hosts[place].Member = Members[i]
		}
	}
}

// addHost adds a host, and returns its id. The examples need all three regions.
func (d *drawing) addHost(late bool) string {
	regions, n := []string{"a", "b", "c"}, len(d.Hosts)
	h := Host{ID: fmt.Sprint("mail-", n+1), Region: pick(d, regions), Store: "a", Late: late}
	if d.shape == models && n < len(regions) {
		h.Region = regions[n]
	}
	if d.shape == twoStores && n%2 == 1 {
		h.Store = "b"
	}
	h.Zone = h.Region + pick(d, []string{"1", "2"})
	d.Hosts = append(d.Hosts, h)
	return h.ID
}

// addTopology adds a topology, and returns its name.
func (d *drawing) addTopology(canary bool) string {
	t := &v1.Topology{Name: fmt.Sprint("t", len(d.Topologies)+1), Pools: d.withUsers(d.pools())}
	for _, name := range d.Cluster.Services {
		if most := certain(t, name); most > 0 {
			s := &v1.Service{Name: name, DrainTimeout: durationpb.New(d.seconds(5, 15))}
			if d.oneIn(2) {
				s.Floor = new(uint32(1 + d.rng.IntN(min(3, most, len(d.Hosts)-1))))
			}
			if name == Outbound && d.has(FailSender) && d.Cluster.Schema == 0 && !d.oneIn(5) {
				s.Domains = []string{Domain}
			}
			if name == "imap" && d.shape != models && d.oneIn(3) {
				s.Floors = []*v1.Floor{d.floorOfAPlace()}
			}
			t.Services = append(t.Services, s)
		}
	}
	if d.task {
		chores := counted("chores", []string{Task}, 1)
		chores.Shared = true
		t.Pools = append(t.Pools, chores)
		t.Services = append(t.Services, &v1.Service{Name: Task, DrainTimeout: durationpb.New(5 * time.Second)})
	}
	t.Policy = &v1.Policy{
		DownAfter: durationpb.New(DownAfter), ReplaceAfter: durationpb.New(d.seconds(20, 60)), ReturnAfter: durationpb.New(5 * time.Second),
		SafeModeMax: durationpb.New(time.Minute), DrainDelay: durationpb.New(d.policy.drainDelay), Repair: d.policy.repair, Rebalance: d.policy.rebalance,
	}
	t.Policy.MaxMoving = &v1.Percent{Value: pick(d, []uint32{25, 25, 50, 100})}
	if canary {
		t.Policy.Rollout = &v1.RolloutPolicy{Canary: 1, Bake: durationpb.New(d.seconds(20, 70)), OnFail: pick(d, []v1.OnFail{v1.OnFail_ON_FAIL_PAUSE, v1.OnFail_ON_FAIL_REVERT})}
	}
	t.Dns = &v1.Dns{Zone: Zone, Ttl: durationpb.New(2 * time.Second)}
	if d.Cluster.Schema == 0 {
		t.Dns.Records = []*v1.DnsRecord{{Name: "_acme-challenge.imap", Type: "CNAME", Value: t.GetName() + ".acme.test."}}
	}
	d.Topologies = append(d.Topologies, Topology{t.GetName(), topology.Format(t)})
	return t.GetName()
}

// floorOfAPlace returns a floor for the zone or the region of a host, or for each one.
func (d *drawing) floorOfAPlace() *v1.Floor {
	h := pick(d, d.Hosts)
	label := pick(d, [][2]string{{"zone", h.Zone}, {"region", h.Region}})
	if d.oneIn(3) {
		return &v1.Floor{Min: 1, Per: label[0]}
	}
	return &v1.Floor{Min: 1, Where: map[string]*v1.LabelValues{label[0]: {Values: []string{label[1]}}}}
}

func (d *drawing) pools() []*v1.Pool {
	all, n := d.Cluster.Services, len(d.Hosts)
	some := all[:pick(d, []int{1, 2, 2})]
	if d.has(MoveQueue) {
		some = all
	}
	switch d.shape {
	case onePool:
		return []*v1.Pool{d.pool("all", some, n)}
	case twoPools:
		return []*v1.Pool{counted("read", all[:1], 1+d.rng.IntN(n-1)), d.pool("rest", all[1:], 1)}
	case twoStores:
		a, b := d.pool("a", some, (n+1)/2), d.pool("b", some, n/2)
		for _, p := range []*v1.Pool{a, b} {
			p.Where = map[string]*v1.LabelValues{"store": {Values: []string{p.GetName()}}}
		}
		return []*v1.Pool{a, b}
	case scaled:
		scale := &v1.Scale{Metric: Metric, Target: Target, Min: proto.Uint32(2), Max: mostScaled, ShrinkAfter: durationpb.New(d.seconds(10, 30))}
		return []*v1.Pool{
			{Name: "read", Services: all[:1], Size: &v1.Pool_Scale{Scale: scale}}, {Name: "rest", Services: all[1:], Size: &v1.Pool_All{All: true}},
		}
	}
	return d.model()
}

// pool returns a pool with all nodes that are left, or with a count of at most most.
func (d *drawing) pool(name string, services []string, most int) *v1.Pool {
	if d.oneIn(2) {
		return &v1.Pool{Name: name, Services: services, Size: &v1.Pool_All{All: true}}
	}
	return counted(name, services, 1+d.rng.IntN(most))
}

func counted(name string, services []string, count int) *v1.Pool {
	return &v1.Pool{Name: name, Services: services, Size: &v1.Pool_Count{Count: uint32(count)}}
}

// model returns the pools of a random example. It adapts their counts to the hosts, and leaves
// some hosts free.
func (d *drawing) model() []*v1.Pool {
	name := pick(d, topology.Examples())
	source, _ := topology.Example(name)
	t, err := topology.Parse(name, source)
	if err != nil {
		panic(err)
	}
	left, fixed := len(d.Hosts)-d.rng.IntN(3), 0
	for _, p := range t.GetPools() {
		if p.GetCount() > 0 {
			p.Size = &v1.Pool_Count{Count: 1}
			fixed++
		}
	}
	for left -= fixed; left > 0 && fixed == len(t.GetPools()); left-- {
		p := pick(d, t.GetPools())
		p.Size = &v1.Pool_Count{Count: p.GetCount() + 1}
	}
	return t.GetPools()
}

// certain returns about how many nodes the pools of a service have.
func certain(t *v1.Topology, service string) (n int) {
	for _, p := range t.GetPools() {
		switch {
		case !slices.Contains(p.GetServices(), service):
		case p.GetAll() && len(t.GetPools()) == 1:
			n += 3
		default:
			n += int(max(1, p.GetCount(), p.GetScale().GetMin()))
		}
	}
	return n
}
