package view

import (
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// balancers writes one line for the balancers of each state.
func balancers(out *strings.Builder, look Look, all []*v1.Balancer) {
	lines := []struct {
		state v1.BalancerState
		label string
	}{
		{v1.BalancerState_BALANCER_STATE_WORKS, look.Paint.Dim("Balancers that work: ")},
		{v1.BalancerState_BALANCER_STATE_FAILS, look.Paint.Warn("Balancers that take no clients: ")},
		{v1.BalancerState_BALANCER_STATE_UNSPECIFIED, look.Paint.Dim("Balancers not known to work: ")},
	}
	for _, line := range lines {
		var names []string
		for _, b := range all {
			if b.GetState() == line.state {
				names = append(names, b.GetName())
			}
		}
		if len(names) > 0 {
			look.text(out, line.label, ids(names))
		}
	}
}

// noBalancerWorks reports whether Roster knows balancers, and all of them fail.
func noBalancerWorks(all []*v1.Balancer) bool {
	mayWork := func(b *v1.Balancer) bool { return b.GetState() != v1.BalancerState_BALANCER_STATE_FAILS }
	return len(all) > 0 && !slices.ContainsFunc(all, mayWork)
}
