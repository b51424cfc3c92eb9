package topology

import (
	"fmt"

	"roster/fsm/schema"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// Limits for the content of a topology.
const (
	// Every member computes the placement of a topology. That takes seconds for
	// 200 pools on 1,000 nodes, but minutes for 1,000 pools on 10,000 nodes.
	maxPools        = 200
	maxServices     = 256
	maxPoolServices = 64
	maxLabels       = 32
	maxLabelValues  = 256
	maxIDPatterns   = 20_000
	maxSpread       = 8
	maxNodes        = 100_000
	maxWeight       = 10_000
	maxPriority     = 1_000
	maxCanary       = 10_000
	// The maximum losses that `survives` can promise. A cluster has at most
	// five voting members, and they survive the loss of two.
	maxLostNodes   = 2
	maxLostPlaces  = 1
	maxLostMembers = 2
)

// validate reports the faults of a topology. It does not look at existing
// nodes.
func validate(rules schema.Number, t *v1.Topology) findings {
	f := findings{rules: rules}
	if t == nil {
		f.Add(ruleNamed, nil, "there is no topology", "give one")
		return f
	}
	if t.GetCluster() != "" {
		f.check(ruleName, path{"cluster"}, t.GetCluster(), naming.Cluster)
	}
	if t.GetName() == "" {
		f.Add(ruleNamed, path{"name"}, "the topology has no name", "write `name: ` and a name for people")
	} else {
		f.check(ruleTitle, path{"name"}, t.GetName(), naming.Title)
	}
	if len(t.GetPools()) == 0 {
		f.Add(ruleHasPools, path{"pools"}, "the topology has no pool", "write at least one under `pools:`")
	}
	if f.tooMany(len(t.GetPools()), maxPools, "pools", path{"pools"}) || f.tooMany(len(t.GetServices()), maxServices, "services", path{"services"}) {
		return f
	}
	sets := f.pools(t)
	f.services(t)
	f.policy(t.GetPolicy())
	f.survives(t.GetSurvives())
	f.dns(t)
	f.stores(t.GetStores())
	if len(f.Findings) == 0 {
		// These rules look for requirements that no nodes could meet. They run only if there
		// are no other faults, so that one mistake is not reported twice.
		f.checkAllPools(t, sets)
		f.checkFeasible(t, sets)
		f.checkRequires(t)
	}
	return f
}

func checkCluster(t *v1.Topology, clusterName string) findings {
	var f findings
	if t.GetCluster() != "" && t.GetCluster() != clusterName {
		f.Add(ruleCluster, path{"cluster"}, fmt.Sprintf("the file is for the cluster %s, and this is %s", t.GetCluster(), clusterName),
			"check that this is the right file; if it is, write `cluster: "+clusterName+"` or remove the line")
	}
	return f
}
