package draft

import (
	"fmt"
	"slices"

	"roster/cmd/internal/word"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Warnings says where a draft may differ from what the operator expects. The file has them as comments.
func (o Options) Warnings(nodes []*v1.Node) (warnings []string) {
	warn := func(format string, a ...any) { warnings = append(warnings, fmt.Sprintf(format, a...)) }
	firstOfPool := map[string]*v1.Node{}
	for _, n := range nodes {
		services := o.withoutTasks(n, serves(n))
		if len(services) == 0 {
			warn("%s %s", n.GetId(), whyInNoPool(n))
			continue
		}
		if silent := o.withoutTasks(n, silentClaims(n, services)); len(silent) > 0 {
			warn("%s could run %s, which does not answer there", n.GetId(), word.List(silent))
		}
		pool, store := topology.PoolName(services), sharedStore(n, services)
		switch first := firstOfPool[pool]; {
		case store == "":
		case first == nil:
			firstOfPool[pool] = n
		case sharedStore(first, services) != store:
			warn("%s has store %s, and %s has %s: correct `storage`, or split their pool", n.GetId(), store, first.GetId(), sharedStore(first, services))
		}
	}
	return warnings
}

func whyInNoPool(n *v1.Node) string {
	switch {
	case n.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE:
		return "acts and serves nothing: it is in no pool here, and free for what you add"
	case health.Unreported(n):
		return "has not reported yet: it is in no pool, so import again"
	}
	return "observes and serves nothing: it is in no pool"
}

// sharedStore returns the shared store of these services of a node, or "".
func sharedStore(n *v1.Node, services []string) string {
	for _, name := range services {
		if store := node.Claim(n, name).GetStorage(); store != "" && store != node.Local {
			return store
		}
	}
	return ""
}

func silentClaims(n *v1.Node, services []string) (silent []string) {
	for _, claim := range n.GetClaims().GetServices() {
		if !slices.Contains(services, claim.GetName()) {
			silent = append(silent, claim.GetName())
		}
	}
	slices.Sort(silent)
	return silent
}
