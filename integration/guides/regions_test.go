package guides

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/proto/reasons"
)

const (
	inRegions = "mail-servers/stalwart/regions.md"
	// farBound is long enough for the real Stalwart, whose starts take over a minute in region c.
	farBound = 10 * time.Minute
)

// region is a part of the guide's hosts. Its round trip is that to region a, the clients and the name server.
type region struct {
	name      string
	roundTrip time.Duration
	balancer  string
	others    []string
}

var regions = []region{
	{"a", 0, "lb", []string{"mail-1", "mail-4", "store"}},
	{"b", 30 * time.Millisecond, "lb-b", []string{"mail-2", "mail-5"}},
	{"c", 80 * time.Millisecond, "lb-c", []string{"mail-3"}},
}

func (r region) hosts() []string { return append([]string{r.balancer}, r.others...) }

func (r region) nodes() []string {
	return slices.DeleteFunc(r.hosts(), func(host string) bool { return !strings.HasPrefix(host, "mail-") })
}

// threeRegions follows the guide for regions. Then it loses each region, and changes the model.
func threeRegions() guide {
	links := map[string]*netns.Link{}
	var work *regionalClients
	g := guide{stalwart: program.V1}
	for _, r := range regions {
		g.hosts = append(g.hosts, r.hosts()...)
	}
	slices.Sort(g.hosts)
	g.before = func(s *site) {
		s.network.Join("10.0.0.53/24")
		for _, r := range regions {
			var hosts []*netns.Host
			for _, name := range r.hosts() {
				hosts = append(hosts, s.nets[name])
			}
			links[r.name] = s.network.Site(r.roundTrip, hosts...)
		}
		s.changes = append(s.changes, "10.0.0.53", netns.Hub, "drain_delay: 10s", "drain_delay: 10s, replace_after: 30s, return_after: 5s")
		s.changes = append(s.changes, "roster init", "roster init "+s.fromProse(inRegions, "Add `(.*?)` to `roster init`"))
	}
	g = g.and(stalwartIsSetUp...).and(stalwartJoins...).and(step{page: inRegions, section: "2."}).and(stalwartGetsAccounts...)
	return g.and(
		step{page: inRegions, section: "3."},
		step{page: inRegions, section: "4.", then: func(s *site) {
			s.serveZone()
			s.eachRegionServes()
			work = s.useRegions(regions...)
		}},
		step{page: inRegions, section: "5.", then: func(s *site) {
			s.eachRegionServes()
			work.stop("the maintenance")
			s.printStartTimes()
			s.loseRegion(regions[1], links["b"])
			s.loseRegion(regions[2], links["c"])
			s.loseStore(links["a"])
			work = s.useRegions(regions...)
		}},
		step{page: inRegions, section: "A mix", then: func(s *site) {
			s.until("mail-1", "roster status -o json", `"model":\s*"geographic"`, 1)
			s.eachRegionServes()
			work.stop("the change of the model")
			s.nameLeadsTo("smtp-inbound.c", regions[0], regions[1])
		}},
	)
}

// serveZone starts Knot with the manual's recipe and the guide's key, and a resolver.
func (s *site) serveZone() {
	servers := nameserver.Prepare(s.t, nameserver.Knot)
	servers.UseSecret(s.hosts["mail-1"].Run("cut", "-d:", "-f3", "/root/roster.key"))
	servers.Serve([3]string{address("mail-1"), address("mail-2"), address("mail-3")})
}

// eachRegionServes waits until the cluster is OK and settled, and each region serves its own clients.
func (s *site) eachRegionServes() {
	s.t.Helper()
	s.awaitStatus("mail-1", "each region has a node", func(now status) bool {
		hasNoNode := func(r region) bool { return now.count("imap", r) != 1 }
		return now.State == "ok" && now.Settled && !slices.ContainsFunc(regions, hasNoNode) && !now.has(reasons.SpreadPlaceEmpty)
	})
	for _, r := range regions {
		s.nameLeadsTo("imap."+r.name, r)
		await.Within(s.t, farBound, pace, "the clients of region "+r.name+" work", r.work)
		await.Within(s.t, bound, pace, "region "+r.name+" serves its own clients", func() error { return s.staysIn(r) })
	}
}

// printStartTimes prints how long the last start of Stalwart took on each node, as its agent has measured it.
func (s *site) printStartTimes() {
	s.t.Helper()
	field := regexp.MustCompile(`"start_duration":\s*"(.*?)"`)
	for _, r := range regions {
		for _, node := range r.nodes() {
			out, err := s.try("mail-1", "roster node get -o json "+node, "")
			if err != nil {
				s.t.Fatalf("%v\n%s", err, out)
			}
			took := "under 5s"
			if match := field.FindStringSubmatch(out); match != nil {
				took = match[1]
			}
			s.t.Logf("a start on %s, %v from the store, took %s", node, r.roundTrip, took)
		}
	}
}

// staysIn returns an error unless a session at the balancer of a region reaches one of its nodes.
func (s *site) staysIn(r region) error {
	session, err := r.openInbox()
	if err != nil {
		return err
	}
	defer func() { _ = session.Close() }()
	peers := s.hosts[r.balancer].Run("ss", "-Htn", "state", "established", "dport", "=", ":993")
	if !slices.ContainsFunc(r.nodes(), func(node string) bool { return strings.Contains(peers, address(node)+":993") }) {
		return fmt.Errorf("its balancer has these connections:\n%s", peers)
	}
	return nil
}

// nameLeadsTo waits until the resolver answers a name with exactly the balancers of these regions.
func (s *site) nameLeadsTo(name string, to ...region) {
	s.t.Helper()
	var want []string
	for _, r := range to {
		want = append(want, address(r.balancer))
	}
	slices.Sort(want)
	await.Within(s.t, bound, pace, "the addresses of "+name, func() error {
		have, err := nameserver.Lookup(nameserver.Resolver, name)
		if slices.Sort(have); err == nil && !slices.Equal(have, want) {
			err = fmt.Errorf("they are %v, not %v", have, want)
		}
		return err
	})
}

func otherRegions(r region) []region {
	return slices.DeleteFunc(slices.Clone(regions), func(other region) bool { return other.name == r.name })
}

// loseRegion cuts off a region without the store until it has lost its slot, and brings it back.
func (s *site) loseRegion(r region, link *netns.Link) {
	s.t.Helper()
	others, began := otherRegions(r), time.Now()
	elsewhere := s.useRegions(others...)
	fix := s.cut(link, r)
	s.nameLeadsTo("imap."+r.name, others...)
	await.Within(s.t, bound, pace, "the clients of region "+r.name+" work elsewhere", r.work)
	s.t.Logf("the clients of region %s worked again %v after its loss", r.name, time.Since(began).Round(time.Second))
	work := s.useRegions(r)
	s.awaitStatus("mail-1", "another region has the slot", func(now status) bool {
		return now.State == "degraded" && now.count("imap", others...) == 3 && now.has(reasons.SpreadPlaceEmpty)
	})
	fix()
	began = time.Now()
	s.eachRegionServes()
	s.t.Logf("region %s served again %v after its return", r.name, time.Since(began).Round(time.Second))
	work.stop("the return of region " + r.name + ", for its own clients")
	elsewhere.stop("its loss and return, for the others")
}

// loseStore cuts off region a, and brings it back.
func (s *site) loseStore(link *netns.Link) {
	s.t.Helper()
	others := otherRegions(regions[0])
	fix := s.cut(link, others...)
	s.awaitStatus("mail-2", "the members know that no node works", func(now status) bool {
		return now.State == "floor_broken" && now.has(reasons.SafeModeOn) && now.count("imap", regions...) == 0
	})
	for _, r := range others {
		if session, err := r.openInbox(); err == nil {
			_ = session.Close()
			s.t.Errorf("a client of region %s works without the store", r.name)
		}
	}
	fix()
	began := time.Now()
	s.eachRegionServes()
	s.t.Logf("all regions served again %v after the return of the store", time.Since(began).Round(time.Second))
}

// cut cuts a link, which parts some regions from the store. The store of the fake is a folder, so it must be told.
func (s *site) cut(link *netns.Link, withoutStore ...region) (fix func()) {
	s.t.Helper()
	tellFake := func(silent bool) {
		if os.Getenv("ROSTER_TEST_STALWART") != "" {
			return
		}
		store, err := fakestalwart.OpenStore(s.shared)
		for _, r := range withoutStore {
			for _, node := range r.nodes() {
				if err == nil {
					err = store.SetFault(fakestalwart.DatabaseSilent, node+".example.org", silent)
				}
			}
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	mend := link.Cut()
	tellFake(true)
	return func() {
		tellFake(false)
		mend()
	}
}
