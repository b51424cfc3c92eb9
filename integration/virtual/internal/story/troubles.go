package story

import (
	"fmt"
	"slices"
	"time"
)

// troubles are what long stories consist of. Each adds the steps of one fault. A frequent one is listed
// several times.
var troubles = []func(d *drawing, at, lasts time.Duration){
	(*drawing).hostDies, (*drawing).hostDies, (*drawing).hostDies,
	(*drawing).getsSick, (*drawing).getsSick, (*drawing).getsSick, (*drawing).getsSick, (*drawing).getsSick,
	(*drawing).storeIsDown, (*drawing).storeIsDown, (*drawing).storeIsDown, (*drawing).storeIsDown,
	(*drawing).checkIsWrong, (*drawing).checkIsWrong,
	(*drawing).flaps, (*drawing).flaps,
	(*drawing).agentDies,
	(*drawing).startsFail,
	(*drawing).membersAreCutOff,
	(*drawing).loadRises,
}

func (d *drawing) hostDies(at, lasts time.Duration) {
	count := 1
	if len(d.Hosts) > 3 && d.oneIn(3) {
		count = len(d.Hosts)/2 + d.rng.IntN(2)
	}
	d.addLasting(pick(d, []Verb{PowerOff, PowerOff, KillHost, FreezeHost}), d.someHosts(count), at, lasts, nil)
}

// survivorIsLost takes the host on which the clients of the first trouble most likely depend, or its agent.
// That is the first one of the store which that trouble has left alone.
func (d *drawing) survivorIsLost(at, lasts time.Duration) {
	hit, store := d.Steps[0].Targets, d.Hosts[0].Store
	if len(hit) > 0 {
		store = d.Hosts[slices.Index(d.hostIDs(), hit[0])].Store
	}
	hosts := d.hostsOf(store)
	survivor := max(0, slices.IndexFunc(hosts, func(id string) bool { return !slices.Contains(hit, id) }))
	d.addLasting(pick(d, []Verb{PowerOff, PowerOff, KillHost, KillAgent}), []string{hosts[survivor]}, at, lasts, nil)
}

func (d *drawing) getsSick(at, lasts time.Duration) {
	hosts := d.someHosts(pick(d, []int{1, 1, 2}))
	if d.oneIn(5) {
		d.addLasting(Hang, hosts, at, lasts, Options{"service": "imap"})
		return
	}
	d.addLasting(pick(d, []Verb{LoseStore, LoseStore, HangStore}), hosts, at, lasts, nil)
}

func (d *drawing) storeIsDown(at, lasts time.Duration) {
	hosts := d.hostsOf(pick(d, d.Stores()))
	if d.oneIn(3) {
		d.addRepeated(LoseStore, hosts, at, lasts)
		return
	}
	d.addLasting(pick(d, []Verb{LoseStore, LoseStore, HangStore}), hosts, at, lasts, nil)
}

func (d *drawing) checkIsWrong(at, lasts time.Duration) {
	hosts := d.someHosts(1 + d.rng.IntN(len(d.Hosts)))
	if d.oneIn(4) {
		d.addRepeated(FailCheck, hosts, at, lasts)
		return
	}
	d.addLasting(FailCheck, hosts, at, lasts, nil)
}

func (d *drawing) flaps(at, lasts time.Duration) {
	d.addRepeated(pick(d, []Verb{LoseStore, LoseStore, KillHost, PowerOff}), d.someHosts(1), at, lasts)
}

func (d *drawing) agentDies(at, lasts time.Duration) {
	d.addLasting(KillAgent, d.someHosts(pick(d, []int{1, 1, 2})), at, lasts, nil)
}

func (d *drawing) startsFail(at, lasts time.Duration) {
	how := pick(d, []string{"crash-and-exit", "crash-and-mute"})
	d.addLasting(BreakStarts, d.someHosts(1+d.rng.IntN(len(d.Hosts)-1)), at, lasts, Options{"service": "imap", "how": how})
}

func (d *drawing) membersAreCutOff(at, lasts time.Duration) {
	d.addLasting(CutHost, d.someHosts(1+d.rng.IntN(len(d.Hosts))), at, lasts, Options{"how": Both})
}

// loadRises is another trouble in a cluster without a load.
func (d *drawing) loadRises(at, lasts time.Duration) {
	if d.Cluster.Load == 0 {
		d.getsSick(at, lasts)
		return
	}
	d.addLasting(Load, nil, at, lasts, Options{"total": fmt.Sprint(d.Cluster.Load * pick(d, []uint32{2, 3}))})
}

// someHosts prefers the first hosts, since those serve or stand in first.
func (d *drawing) someHosts(count int) (chosen []string) {
	left := d.hostIDs()
	for range count {
		i := min(d.rng.IntN(len(left)), d.rng.IntN(len(left)), d.rng.IntN(len(left)))
		chosen = append(chosen, left[i])
		left = slices.Delete(left, i, i+1)
	}
	slices.Sort(chosen)
	return chosen
}

func (d *drawing) addLasting(verb Verb, hosts []string, at, lasts time.Duration, o Options) {
	if o == nil {
		o = Options{}
	}
	o["for"] = lasts.String()
	d.Steps = append(d.Steps, Step{At: at, Verb: verb, Targets: hosts, Options: o})
}

// addRepeated adds a short fault that occurs up to six times.
func (d *drawing) addRepeated(verb Verb, hosts []string, at, within time.Duration) {
	const most = 6
	end := at + within
	for i := 0; i < most && at < end; i++ {
		lasts := d.seconds(5, 20)
		d.addLasting(verb, hosts, at, lasts, nil)
		at += lasts + d.seconds(6, 25)
	}
}
