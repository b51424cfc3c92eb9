package dns

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/integration/rig/cluster"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

const (
	ttl          = 5 * time.Second
	imapPort     = 1143
	threeRegions = `name: regions
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1}]
policy: {down_after: 6s, drain_delay: 7s}
dns:
  zone: cluster.example.org
  ttl: 5s
  name_servers: [ns1.example.org]
  records:
    - {name: _acme-challenge.imap, type: CNAME, value: token.cluster.example.org}
    - {name: token, type: TXT, value: 'a "b"; c'}
    - {name: "@", type: CAA, value: '0 issue "ca.example.org"'}
    - {name: _143._tcp.imap, type: TLSA, value: 3 1 1 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef}
`
)

// regions is a cluster with one host in each of eu, us and ap. A host has a member and a node.
type regions struct {
	*cluster.Cluster
	eu        *netns.Host
	addresses [3]string
}

func startRegions(t *testing.T, network *netns.Network, recipe string) (r regions) {
	servers, options := nameserver.Prepare(t, recipe), cluster.Options{}
	var nodes []cluster.Node
	for i, region := range []string{"eu", "us", "ap"} {
		host := network.Host()
		if r.addresses[i] = host.Address; i == 0 {
			r.eu = host
		}
		options.Places = append(options.Places, cluster.Place{Host: host.Address, Within: func(argv ...string) []string {
			return host.Argv(append(argv, servers.Flags(host.Address+":5300")...)...)
		}})
		nodes = append(nodes, cluster.Node{
			ID: region, Region: region, Zone: region + "1", Host: host.Address, Within: host.Argv, Services: []cluster.Service{{Name: "imap", Port: imapPort}},
		})
	}
	r.Cluster = cluster.New(t, options)
	r.StartAgents(bound, nodes...)
	r.CLI("topology", "apply", "--yes", "-f", r.File("regions.yaml", threeRegions)).OK(t)
	r.Settled(bound, "regions")
	servers.Serve(r.addresses)
	leads(t, nameserver.Secondary, "imap.eu", r.eu.Address)
	return r
}

func (r regions) servesFixedRecords(t *testing.T) {
	for name, kind := range map[string]uint16{"_acme-challenge.imap.": miekg.TypeTXT, "": miekg.TypeCAA, "_143._tcp.imap.": miekg.TypeTLSA} {
		if records, err := nameserver.Ask(nameserver.Resolver, name+nameserver.Zone+".", kind); err != nil || records[len(records)-1].Header().Rrtype != kind {
			t.Errorf("%s: %v, %v", name, records, err)
		}
	}
	if text := r.CLI("endpoint", "render", "--format", "zone").OK(t).Stdout; !strings.Contains(text, " TLSA ") || !accepted(t, text) {
		t.Errorf("the rendered zone is\n%s", text)
	}
}

// loseEU drops all packets of the first primary's host. It returns the time from then to the start
// of the last operation that failed.
func (r regions) loseEU(t *testing.T) time.Duration {
	leader := r.Leader(bound).Name
	stop := operate(t, "imap.eu")
	pause.For(t.Context(), rand.N(ttl+time.Second)) // the cache may have any age; Unbound rounds the TTL up
	fault := time.Now()
	r.eu.Run("nft", "table inet lost { chain i { type filter hook input priority 0; policy drop; }; chain o { type filter hook output priority 0; policy drop; }; }")
	others := slices.Sorted(slices.Values(r.addresses[1:]))
	member := leads(t, r.addresses[1]+":5300", "imap.eu", others...)
	secondary := leads(t, nameserver.Secondary, "imap.eu", others...)
	leads(t, nameserver.Resolver, "imap.eu", others...)
	pause.For(t.Context(), ttl) // a later failure counts too
	failed := stop()
	if len(failed) == 0 {
		t.Fatal("no client has noticed the fault")
	}
	last := slices.MaxFunc(failed, time.Time.Compare).Sub(fault).Round(time.Second / 10)
	t.Logf("%s led; a member has the change after %v, and the secondary %v later; the last of %d failed operations began after %v", leader, member, secondary, len(failed), last)
	return last
}

// operate begins 20 operations a second, without retries. stop returns when the failed ones began.
func operate(t *testing.T, name string) (stop func() []time.Time) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var mu sync.Mutex
	var failed []time.Time
	running.Go(func() {
		for pause.For(ctx, 50*time.Millisecond) {
			running.Go(func() {
				if began := time.Now(); greets(name) != nil {
					mu.Lock()
					defer mu.Unlock()
					failed = append(failed, began)
				}
			})
		}
	})
	return func() []time.Time {
		cancel()
		running.Wait()
		return failed
	}
}

// greets resolves a name, and reads the greeting at its first address.
func greets(name string) error {
	const patience = 5 * time.Second
	addresses, err := nameserver.Lookup(nameserver.Resolver, name)
	if err != nil {
		return err
	}
	return testmail.Dialer{Patience: patience}.ReadGreeting(net.JoinHostPort(addresses[0], strconv.Itoa(imapPort)))
}

func TestEachRecipeFollowsTheZoneWithoutItsFirstPrimary(t *testing.T) {
	require.Long(t)
	require.NameServers(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	for _, recipe := range []string{nameserver.BIND, nameserver.Knot, nameserver.NSD} {
		t.Run(recipe, func(t *testing.T) {
			r := startRegions(t, network, recipe)
			r.servesFixedRecords(t)
			r.loseEU(t)
			stop := operate(t, "imap.us")
			r.CLI("node", "drain", "us", "--allow-stop", "--wait").OK(t)
			leads(t, nameserver.Resolver, "imap.us", r.addresses[2])
			if failed := stop(); len(failed) > 0 {
				t.Errorf("%d operations failed in a drain", len(failed))
			}
			r.Until(bound, "status knows the serial", func(s *cluster.Status) error {
				if slices.ContainsFunc(s.Sentences, func(r cluster.Reason) bool { return strings.HasPrefix(r.Code, "DNS_SECONDARY_") }) {
					return errors.New(s.Sentences.String())
				}
				return nil
			})
		})
	}
}

func TestTheTimeOfALostRegion(t *testing.T) {
	require.Soak(t)
	require.NameServers(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	for _, recipe := range []string{nameserver.BIND, nameserver.Knot, nameserver.NSD} {
		var times []time.Duration
		for range 3 {
			if !t.Run(recipe, func(t *testing.T) { times = append(times, startRegions(t, network, recipe).loseEU(t)) }) {
				return
			}
		}
		slices.Sort(times)
		t.Logf("a region is lost with a member, through %s: the last failed operation began after %v (median of %v); the target is 13s", recipe, times[1], times)
	}
}
