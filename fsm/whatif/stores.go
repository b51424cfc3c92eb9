package whatif

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/location"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// defaultStore names the entry of `stores` that counts for each store without its own.
const defaultStore = "default"

// sharedStore is a store that several nodes reach. It is lost with the last of its places.
type sharedStore struct {
	// name is empty if no node names a store. All services then use this one.
	name     string
	services []string
	// places is empty if the topology does not say where it is.
	places []location.Place
}

type sharedStores []sharedStore

// sharedStores returns the stores from which nodes serve, sorted by name.
func (c *Cluster) sharedStores() (all sharedStores) {
	services := map[string][]string{}
	anyIsNamed := len(namedStores(c.Nodes)) > 0
	for _, n := range c.Nodes {
		for _, a := range n.GetAssignments() {
			store := node.Store(n, a.GetService())
			isShared := store != node.Local && (store != "" || !anyIsNamed)
			if isShared && !slices.Contains(services[store], a.GetService()) {
				services[store] = append(services[store], a.GetService())
			}
		}
	}
	entry := func(name string) *v1.Store { return slice.Find(c.Topology.GetStores(), (*v1.Store).GetName, name) }
	for _, name := range slices.Sorted(maps.Keys(services)) {
		slices.Sort(services[name])
		where := cmp.Or(entry(name), entry(defaultStore)).GetWhere()
		all = append(all, sharedStore{name, services[name], placesOf(where, c.Nodes)})
	}
	return all
}

// namedStores returns the stores that agents name, sorted. One of them may be node.Local.
func namedStores(nodes []*v1.Node) (names []string) {
	for _, n := range nodes {
		for _, claim := range n.GetClaims().GetServices() {
			if store := claim.GetStorage(); store != "" && !slices.Contains(names, store) {
				names = append(names, store)
			}
		}
	}
	slices.Sort(names)
	return names
}

// placesOf returns the zones that a `where` names, or else its regions. The nodes show which region a zone is in.
func placesOf(where map[string]*v1.LabelValues, nodes []*v1.Node) (places []location.Place) {
	regions, zones := where["region"].GetValues(), where["zone"].GetValues()
	if len(zones) == 0 {
		return slice.Map(regions, func(region string) location.Place { return location.Place{Region: region} })
	}
	for _, zone := range zones {
		known := slice.Filter(location.Zones(nodes), func(p location.Place) bool {
			return p.Zone == zone && (len(regions) == 0 || slices.Contains(regions, p.Region))
		})
		switch {
		case len(known) > 0:
			places = append(places, known...)
		case len(regions) == 1:
			places = append(places, location.Place{Region: regions[0], Zone: zone})
		default:
			places = append(places, location.Place{Zone: zone})
		}
	}
	return places
}

// lostWith returns the stores that have no place outside the lost ones.
func (all sharedStores) lostWith(lost ...location.Place) sharedStores {
	remains := func(p location.Place) bool {
		return !slices.Contains(lost, p) && !slices.Contains(lost, location.Place{Region: p.Region})
	}
	return slice.Filter(all, func(s sharedStore) bool { return len(s.places) > 0 && !slices.ContainsFunc(s.places, remains) })
}

// has reports whether one of the stores has this name.
func (all sharedStores) has(name string) bool {
	return slices.ContainsFunc(all, func(s sharedStore) bool { return s.name == name })
}

// withPlaces returns the nodes, and an empty one for each place of a store. A place without mail nodes can be lost too.
func (all sharedStores) withPlaces(nodes []*v1.Node) []*v1.Node {
	nodes = slices.Clip(nodes)
	for _, s := range all {
		for _, p := range s.places {
			nodes = append(nodes, &v1.Node{Region: p.Region, Zone: p.Zone})
		}
	}
	return nodes
}

// lossReasons says that the stores are lost.
func (all sharedStores) lossReasons() []*v1.Reason {
	return slice.Map(all, func(s sharedStore) *v1.Reason {
		return reasons.New(reasons.StoreLost, "store", s.name, "services", reasons.List(s.services))
	})
}

// fixes asks for a further zone or region for each store.
func (all sharedStores) fixes(label string) []*v1.Reason {
	return slice.Map(all, func(s sharedStore) *v1.Reason {
		return reasons.New(reasons.FixCopyStore, "store", s.name, "label", label)
	})
}

// leftOut names the stores that a zone or region may take with it, as far as the topology tells.
func (all sharedStores) leftOut(nodes []*v1.Node) (out []*v1.Reason) {
	regions, zones := location.Regions(nodes), location.Zones(nodes)
	lacksPlace := func(s sharedStore) bool { return len(s.places) == 0 && len(regions)+len(zones) > 0 }
	lacksZone := func(s sharedStore) bool {
		isInItsRegion := func(zone location.Place) bool { return s.places[0] == location.Place{Region: zone.Region} }
		return len(s.places) == 1 && slices.ContainsFunc(zones, isInItsRegion)
	}
	add := func(stores sharedStores, onlyZones bool) {
		if names := slice.Map(stores, func(s sharedStore) string { return s.name }); len(names) > 0 {
			out = append(out, reasons.New(reasons.StoresLeftOut, "stores", reasons.List(names), "only_zones", reasons.Flag(onlyZones)))
		}
	}
	add(slice.Filter(all, lacksPlace), false)
	add(slice.Filter(all, lacksZone), true)
	return out
}

// unknownStores returns a notice for each entry of `stores` that no node uses.
func (c *Cluster) unknownStores(effective *v1.Topology) (notices []*v1.Reason) {
	if len(effective.GetStores()) == 0 || len(c.Nodes) == 0 {
		return nil
	}
	known := slice.Filter(namedStores(c.Nodes), func(name string) bool { return name != node.Local })
	for _, s := range effective.GetStores() {
		if s.GetName() != defaultStore && !slices.Contains(known, s.GetName()) {
			notices = append(notices, reasons.New(reasons.StoreUnknown, "store", s.GetName(), "stores", reasons.List(known)))
		}
	}
	return notices
}

// placesWithoutNodes names the regions and zones under `stores` that no node has. A store can be alone in its
// place, but a wrong name would hide its loss.
func (c *Cluster) placesWithoutNodes(effective *v1.Topology) (notices []*v1.Reason) {
	for _, s := range effective.GetStores() {
		for _, key := range slices.Sorted(maps.Keys(s.GetWhere())) {
			known := map[string]bool{}
			for _, n := range c.Nodes {
				if value, has := location.Label(n, key); has {
					known[value] = true
				}
			}
			unknown := slice.Filter(s.GetWhere()[key].GetValues(), func(value string) bool { return !known[value] })
			if len(unknown) > 0 && len(c.Nodes) > 0 {
				notices = append(notices, reasons.New(reasons.StorePlaceUnknown, "store", s.GetName(), "label", key,
					"value", unknown[0], "values", reasons.List(slices.Sorted(maps.Keys(known)))))
			}
		}
	}
	return notices
}
