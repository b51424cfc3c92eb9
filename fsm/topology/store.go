package topology

import (
	"fmt"
	"maps"
	"slices"

	"roster/proto/english"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// maxStores is as large as maxPools, since each store needs a pool.
const maxStores = maxPools

func (f *findings) stores(stores []*v1.Store) {
	if f.tooMany(len(stores), maxStores, "stores", path{"stores"}) {
		return
	}
	seen := map[string]bool{}
	for i, s := range stores {
		at, name := path{"stores"}.Item(i), s.GetName()
		switch {
		case name == "":
			f.Add(ruleStoreName, at.To("name"), "the store has no name", "write `name: ` and the `storage` of the agents' configs, or `name: default`")
		case name == "local":
			f.Add(ruleStoreName, at.To("name"), "a local store is always on its own node", "remove the entry")
		case seen[name]:
			f.Add(ruleStoreName, at.To("name"), fmt.Sprintf("the store %s is listed twice", english.Quote(name)), "keep one entry, and list all its regions there")
		default:
			f.check(ruleStoreName, at.To("name"), name, naming.Storage)
		}
		seen[name] = true
		f.storePlace(s.GetWhere(), at.To("where"))
	}
}

func (f *findings) storePlace(where map[string]*v1.LabelValues, at path) {
	if len(where) == 0 {
		f.Add(ruleStorePlace, at, "the store has no region and no zone", "write `where: {region: NAME}`")
		return
	}
	places := maps.Clone(where)
	for _, key := range slices.Sorted(maps.Keys(where)) {
		if key != "region" && key != "zone" {
			f.AddKey(ruleStorePlace, at.To(key), fmt.Sprintf("a store cannot have the label %s", english.Quote(key)), "use only region and zone")
			delete(places, key)
		}
	}
	f.labels(places, at)
}
