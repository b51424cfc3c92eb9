package platform

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"roster/fsm/topology"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

// The commands are those of the manual's "Grow from unified", without a flag that allows anything.
func TestPresetsChangeTheModelAndKeepEveryServiceAndTheZone(t *testing.T) {
	require.Slow(t)
	p := start(t, platform.Options{Hosts: 5, Header: true})
	if p == nil {
		return
	}
	for i, node := range p.Names() {
		p.CLI("node", "update", node, "--region", []string{"a", "b"}[i%2]).OK(t)
	}
	withZone := p.CLI("topology", "get").OK(t).Stdout + "dns: {zone: cluster.test, ttl: 1s}\npolicy: {max_moving: 100%}\n"
	p.Order(platform.Bound, "topology", "apply", "--yes", "-f", p.File("zone.yaml", withZone))
	served := func(s *cluster.Status) []string {
		ready := s.Ready()
		maps.DeleteFunc(ready, func(_ string, nodes int) bool { return nodes == 0 })
		return slices.Sorted(maps.Keys(ready))
	}
	before := served(p.Settled(platform.Bound, "platform"))

	end := p.keepWorking()
	for _, model := range topology.Models() {
		file := p.File(model+".yaml", p.CLI("topology", "preset", model).OK(t).Stdout)
		p.Order(platform.Bound, "topology", "apply", "--yes", "-f", file)
		if after := served(p.Settled(2*platform.Bound, model)); !slices.Equal(after, before) {
			t.Errorf("%s serves %v, and not %v", model, after, before)
		}
		if zone := p.CLI("endpoint", "render", "--format", "zone").OK(t).Stdout; !strings.Contains(zone, "cluster.test") {
			t.Errorf("%s has this zone:\n%s", model, zone)
		}
	}
	p.Must(end())
}
