package traffic

import (
	"net/netip"
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Witnesses says which agents test the ports of which nodes. The result is in [health.Peers.Reach].
type Witnesses struct {
	// Ports has the ports that each node tests, and Of has the nodes that test each node.
	Ports map[string][]*v1.WatchedPort
	Of    map[string][]string
}

// ChooseWitnesses gives each assigned service up to four witnesses among the nodes that can run it, spares
// included. The choice ignores their health, since a witness must have reached a port before its agent is silent.
func ChooseWitnesses(nodes []*v1.Node) Witnesses {
	var services []string
	canRun := map[string][]*v1.Node{}
	for _, n := range nodes {
		for _, claim := range n.GetClaims().GetServices() {
			if canRun[claim.GetName()] == nil {
				services = append(services, claim.GetName())
			}
			canRun[claim.GetName()] = append(canRun[claim.GetName()], n)
		}
	}
	all, withResult := Witnesses{Ports: map[string][]*v1.WatchedPort{}, Of: map[string][]string{}}, witnessesWithResults(nodes)
	for _, service := range services {
		ring := canRun[service]
		steps := stepsInRing(len(ring))
		for i, n := range ring {
			port := watchedPort(n, service)
			if port == nil {
				continue
			}
			var chosen []string
			if port.GetSilent() {
				chosen = withResult[testedPort{n.GetId(), service}] // a new witness could show nothing
			}
			for _, step := range steps {
				if witness := ring[(i+step)%len(ring)].GetId(); !slices.Contains(chosen, witness) {
					chosen = append(chosen, witness)
				}
			}
			for _, witness := range chosen {
				all.Ports[witness] = append(all.Ports[witness], port)
				all.Of[n.GetId()] = append(all.Of[n.GetId()], witness)
			}
		}
	}
	return all
}

type testedPort struct{ node, service string }

// witnessesWithResults returns the nodes that report a test of each port. They stay its witnesses while its agent is
// silent, also if nodes join or leave.
func witnessesWithResults(nodes []*v1.Node) map[testedPort][]string {
	all := map[testedPort][]string{}
	for _, n := range nodes {
		for _, r := range n.GetReports() {
			for _, test := range r.GetPortTests() {
				port := testedPort{test.GetNode(), r.GetService()}
				all[port] = append(all[port], n.GetId())
			}
		}
	}
	return all
}

// stepsInRing returns how far the witnesses of a node are from it. Neighbours by name are often in one
// rack, so two witnesses are far away.
func stepsInRing(size int) []int {
	steps := []int{1, max(2, 2*size/5), (3*size + 4) / 5, size - 1}
	slices.Sort(steps)
	return slices.DeleteFunc(slices.Compact(steps), func(step int) bool { return step <= 0 || step >= size })
}

// watchedPort returns the port that shows best whether a service answers, or nil. A witness is no trusted
// proxy, so it can only connect to a port that expects a PROXY header.
func watchedPort(n *v1.Node, service string) *v1.WatchedPort {
	if !node.WasReady(n, service) {
		return nil
	}
	var best *v1.Endpoint
	for _, e := range node.Claim(n, service).GetEndpoints() {
		if isLoopback(e.GetHost()) && !isLoopback(n.GetAddress()) {
			continue // a witness would test its own daemon
		}
		if best == nil || best.GetProxyProtocol() > 0 && e.GetProxyProtocol() <= 0 {
			best = e
		}
	}
	if best == nil {
		return nil
	}
	return &v1.WatchedPort{Node: n.GetId(), Endpoint: best, Silent: health.IsSilent(n)}
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && (address.IsLoopback() || address.IsUnspecified())
}
