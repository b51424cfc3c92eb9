// Package values applies the rules of package naming to the claims and settings of a node.
//
// The state machine accepts more than these rules, because it must replay old logs. So members
// check new values before they propose them, and status names the stored ones. The functions
// have no side effects.
package values

import (
	"fmt"
	"maps"
	"slices"

	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// Fault is a value that breaks a rule.
type Fault struct {
	// Key says which value it is, such as `zone` or `label rack`.
	Key   string
	Value string
	// Message and Fix are the result of the rule.
	Message, Fix string
}

// String returns what is wrong, and how to fix it.
func (f Fault) String() string { return fmt.Sprintf("%s: %s; fix: %s", f.Key, f.Message, f.Fix) }

type faults []Fault

func (all *faults) check(key, value string, rule func(string) (message, fix string)) {
	if message, fix := rule(value); message != "" {
		*all = append(*all, Fault{Key: key, Value: value, Message: message, Fix: fix})
	}
}

// Of returns the faults of the values that both an agent and an operator can set. Empty values
// and a capacity of 0 are not set.
func Of(region, zone string, labels map[string]string, capacity uint32) []Fault {
	var all faults
	all.check("region", region, naming.Region)
	all.check("zone", zone, naming.Zone)
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		all.check("label", key, naming.NodeLabelKey)
		all.check("label "+key, labels[key], naming.NodeLabelValue)
	}
	if message, fix := naming.Capacity(capacity); capacity != 0 && message != "" {
		all = append(all, Fault{Key: "capacity", Message: message, Fix: fix})
	}
	return all
}

// OfClaims returns the faults of an agent's claims.
func OfClaims(c *v1.NodeClaims) []Fault {
	all := faults(Of(c.GetRegion(), c.GetZone(), c.GetLabels(), c.GetCapacity()))
	for _, s := range c.GetServices() {
		all.check("storage", s.GetStorage(), naming.Storage)
	}
	return slices.Compact(all) // the services of a daemon have the same storage
}

// OfSettings returns the faults of an operator's settings.
func OfSettings(s *v1.NodeSettings) []Fault {
	return Of(s.GetRegion(), s.GetZone(), s.GetLabels(), s.GetCapacity())
}
