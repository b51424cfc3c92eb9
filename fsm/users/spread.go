package users

import (
	"cmp"
	"slices"

	"roster/fsm/traffic"
)

// spread returns the groups that each host gains, so that its share follows its capacity. Each host
// begins with those in has, and free are without a host. No other fair result moves fewer groups.
func spread(capacities []uint32, has []set, free set) (gains []set) {
	if len(has) == 0 {
		return nil
	}
	quotas, left := quotas(capacities, has, free.Len()), slices.Collect(free.Groups())
	for i, groups := range has {
		all := slices.Collect(groups.Groups())
		left = append(left, all[min(len(all), quotas[i]):]...)
	}
	gains = make([]set, len(has))
	lacks := func(i int) int { return quotas[i] - has[i].Len() - gains[i].Len() }
	for _, group := range left {
		to := 0
		for i := range has {
			if lacks(i) > lacks(to) {
				to = i
			}
		}
		gains[to] = gains[to].With(group)
	}
	return gains
}

// quotas returns the exact share of each host, rounded down or up. Those that have more are the
// first to be rounded up.
func quotas(capacities []uint32, has []set, total int) []int {
	_, largest := traffic.Capacities(capacities)
	weights, sum := make([]int, len(has)), 0
	for i := range has {
		weights[i] = max(1, int(min(uint64(capacities[i]), largest)))
		total, sum = total+has[i].Len(), sum+weights[i]
	}
	all, claim, order, left := make([]int, len(has)), make([]int, len(has)), make([]int, len(has)), total
	for i, weight := range weights {
		all[i], claim[i], order[i] = total*weight/sum, total*weight%sum, i
		if left -= all[i]; claim[i] > 0 && has[i].Len() > all[i] {
			claim[i] += sum
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(claim[b], claim[a]) })
	for _, i := range order[:left] {
		all[i]++
	}
	return all
}
