package stalwart

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

func TestNoClientOfDNSNoticesAnyChangeOfTenNodes(t *testing.T) {
	require.Soak(t)
	changeBehindDNS(t, 10, site.Tour("unified", "service-specific", "weighted", "paired", "geographic")...)
}

func TestNoClientOfDNSNoticesThatFiveNodesChangeTheirModel(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	changeBehindDNS(t, 5, "unified", "paired")
}

// changeBehindDNS applies models one after the other, while clients find the nodes in DNS.
func changeBehindDNS(t *testing.T, nodes int, walk ...string) {
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newMailSite(t, network, scenario{nodes: nodes, mode: v1.ChangeMode_CHANGE_MODE_GATE})
	nameserver.Start(t, s.Cluster)
	s.adjust = func(preset *v1.Topology) {
		preset.Policy = &v1.Policy{MaxMoving: &v1.Percent{Value: 100}, DrainDelay: durationpb.New(10 * time.Second)}
		preset.Dns = &v1.Dns{Zone: nameserver.Zone, Ttl: durationpb.New(5 * time.Second), NameServers: []string{"ns1.example.org"}}
	}
	// A client tries only the first address, so each wrong one fails some operation.
	frontHost = func(service string) string {
		addresses, err := nameserver.Lookup(nameserver.Resolver, service)
		if err != nil {
			t.Error(err)
			return netns.Hub
		}
		return addresses[0]
	}
	change := func(model string) {
		s.begin(model)
		status := s.Settled(bound, model)
		for service := range ports {
			var want []string
			for _, node := range status.Services[service].Nodes {
				want = append(want, s.Hosts[node].Address)
			}
			slices.Sort(want)
			cluster.Until(t, bound, "the secondary has the nodes of "+service, func() error {
				have, err := nameserver.Lookup(nameserver.Secondary, service)
				if slices.Sort(have); err == nil && !slices.Equal(have, want) {
					err = fmt.Errorf("it has %v, not %v", have, want)
				}
				return err
			})
		}
	}
	change(walk[0])
	if err := s.servers.addUsers(ann, ben, cem, dora); err != nil {
		t.Fatal(err)
	}
	work := use(t, 0)
	for i, model := range walk[1:] {
		began := time.Now()
		change(model)
		t.Logf("%s to %s: %v", walk[i], model, time.Since(began).Round(time.Second/10))
	}
	work.stop()
}
