package topology

import (
	"fmt"
	"slices"
	"strings"

	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// pools checks each pool, and that their names are unique. It returns the set
// of possible nodes for each pool.
func (f *findings) pools(t *v1.Topology) []nodeSet {
	sets := make([]nodeSet, len(t.GetPools()))
	names := make(map[string]int)
	looks := make(map[string]int)
	budget := maxAllExpanded
	for i, pool := range t.GetPools() {
		at := path{"pools"}.Item(i)
		if pool == nil {
			f.Add(ruleNamed, at, "the pool is empty", "give it a name, services and a size")
			continue
		}
		f.poolName(t, i, names, looks, at)
		f.poolServices(t, pool, at)
		f.poolSize(pool, at)
		f.enumValue(pool.GetUsers(), at.To("users"))
		f.labels(pool.GetWhere(), at.To("where"))
		f.spread(pool.GetSpread(), at.To("spread"))
		if pool.GetPriority() > maxPriority || pool.GetPriority() < -maxPriority {
			f.Add(rulePriority, at.To("priority"), fmt.Sprintf("the priority %d is out of range", pool.GetPriority()), fmt.Sprintf("write one from %d to %d", -maxPriority, maxPriority))
		}
		sets[i] = f.nodeSet(pool, at, &budget)
	}
	return sets
}

func (f *findings) poolName(t *v1.Topology, i int, names, looks map[string]int, at path) {
	name := t.GetPools()[i].GetName()
	if name == "" {
		f.Add(ruleNamed, at.To("name"), "the pool has no name", "write `name: ` and a name")
		return
	}
	if !f.name(name, at.To("name")) {
		return
	}
	if first, dup := names[name]; dup {
		f.Add(ruleNameOnce, at.To("name"), fmt.Sprintf("pools %[2]d and %[3]d of the file are both named %[1]s", name, first+1, i+1), "give one of them another name, or make one pool of the two")
		return
	}
	names[name] = i
	if first, dup := looks[naming.Skeleton(name)]; dup {
		f.Add(ruleLookAlike, at.To("name"), fmt.Sprintf("the pool name %s is hard to tell from %s", name, t.GetPools()[first].GetName()), "give one of them a name that looks different")
		return
	}
	looks[naming.Skeleton(name)] = i
}

func (f *findings) poolServices(t *v1.Topology, pool *v1.Pool, at path) {
	at = at.To("services")
	services := pool.GetServices()
	if len(services) == 0 {
		f.Add(ruleHasServices, at, fmt.Sprintf("%s serves nothing", poolTitle(pool)), "write `services: [imap]`, or remove the pool")
		return
	}
	if f.tooMany(len(services), maxPoolServices, "services in a pool", at) {
		return
	}
	for i, name := range services {
		if slices.Contains(services[:i], name) {
			f.Add(ruleServiceOnce, at.Item(i), fmt.Sprintf("%s names %s twice%s", poolTitle(pool), name, smtpHint(name)), "keep one of them")
			continue
		}
		if f.name(name, at.Item(i)) {
			f.knownService(t, name, at.Item(i))
		}
	}
}

// knownService reports a service that is neither known nor declared. It is usually a
// spelling mistake and not a new service.
func (f *findings) knownService(t *v1.Topology, name string, at path) {
	known := KnownServices()
	if slices.Contains(known, name) || slices.ContainsFunc(t.GetServices(), func(s *v1.Service) bool { return s.GetName() == name }) {
		return
	}
	fix := fmt.Sprintf("declare it under `services:` as {name: %s}; known without that are %s", name, strings.Join(known, ", "))
	if name == bothSMTP {
		fix = "write " + strings.Join(smtpServices, " and ")
	} else if near, ok := spelling.Nearest(name, append(known, bothSMTP)); ok {
		fix = fmt.Sprintf("did you mean %s? A service of your own is declared under `services:` as {name: %s}", near, name)
	}
	f.Add(ruleKnown, at, fmt.Sprintf("the service %s is not known", name), fix)
}

func (f *findings) poolSize(pool *v1.Pool, at path) {
	switch size := pool.GetSize().(type) {
	case nil:
		f.Add(ruleOneSize, at, fmt.Sprintf("%s has no size", poolTitle(pool)), "write one of `count: 2`, `weight: 1`, `all: true` or `scale`")
	case *v1.Pool_Scale:
		f.scale(pool, at)
	case *v1.Pool_Count:
		if size.Count < 1 || size.Count > maxNodes {
			f.Add(ruleSize1, at.To("count"), fmt.Sprintf("a count of %d is out of range", size.Count), fmt.Sprintf("write one from 1 to %d, or remove the pool", maxNodes))
		} else if pool.GetMin() > size.Count {
			f.Add(ruleMin, at.To("min"), fmt.Sprintf("%s has a min of %d, but a count of only %d", poolTitle(pool), pool.GetMin(), size.Count), "raise count or lower min")
		}
	case *v1.Pool_Weight:
		if size.Weight < 1 || size.Weight > maxWeight {
			f.Add(ruleSize1, at.To("weight"), fmt.Sprintf("a weight of %d is out of range", size.Weight), fmt.Sprintf("write one from 1 to %d, or remove the pool", maxWeight))
		} else if pool.GetShared() {
			f.Add(ruleSharedSize, at.To("weight"), fmt.Sprintf("%s is shared: it takes no nodes from other pools, so a weight means nothing", poolTitle(pool)), "write `count` or `all: true` instead, or remove `shared`")
		}
	case *v1.Pool_All:
		if !size.All {
			f.Add(ruleSize1, at.To("all"), "`all: false` is no size", "write `all: true`, or `count` or `weight` instead")
		}
	}
	if pool.GetMin() > maxNodes {
		f.Add(ruleMin, at.To("min"), fmt.Sprintf("a min of %d is out of range", pool.GetMin()), fmt.Sprintf("write one from 0 to %d", maxNodes))
	}
}

func (f *findings) spread(keys []string, at path) {
	if f.tooMany(len(keys), maxSpread, "labels to spread over", at) {
		return
	}
	for i, key := range keys {
		if f.check(ruleLabelKey, at.Item(i), key, naming.LabelKey) && slices.Contains(keys[:i], key) {
			f.Add(ruleSpread, at.Item(i), fmt.Sprintf("the label %s is listed twice in spread", key), "keep one of them, outer labels first")
		}
	}
}
