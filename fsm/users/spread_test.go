package users

import (
	"testing"

	"pgregory.net/rapid"

	"roster/internal/users/usergroup"
)

func TestSpreadIsFairWithTheFewestMoves(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		capacities := rapid.SliceOfN(rapid.Uint32Range(50, 400), 1, 8).Draw(t, "capacities")
		has := make([]set, len(capacities)+1)
		for group := range usergroup.Count {
			i := rapid.IntRange(0, len(capacities)).Draw(t, "owner")
			has[i] = has[i].With(group)
		}
		has, free := has[1:], has[0]
		gains := spread(capacities, has, free)
		moved, after, sum := usergroup.Union(gains), make([]set, len(has)), 0
		for i := range has {
			after[i] = has[i].Without(moved).Or(gains[i])
			sum += after[i].Len()
			if low, high := fairShare(capacities, i); after[i].Len() < low || after[i].Len() > high {
				t.Fatalf("host %d has %d groups, want %d to %d", i, after[i].Len(), low, high)
			}
		}
		if want := fewestMoves(capacities, has); sum != usergroup.Count || usergroup.Union(after) != usergroup.All() || moved.Len() != want {
			t.Fatalf("%d groups have a host, and %d move; want %d moves", sum, moved.Len(), want)
		}
		if again := usergroup.Union(spread(capacities, after, set{})); !again.Empty() {
			t.Fatalf("%d groups move again", again.Len())
		}
	})
}

func fairShare(capacities []uint32, i int) (low, high int) {
	sum := 0
	for _, c := range capacities {
		sum += int(c)
	}
	return usergroup.Count * int(capacities[i]) / sum, (usergroup.Count*int(capacities[i]) + sum - 1) / sum
}

// fewestMoves tries every way to round the shares.
func fewestMoves(capacities []uint32, has []set) int {
	best := usergroup.Count
	for up := range 1 << len(has) {
		total, moves := 0, 0
		for i := range has {
			share, high := fairShare(capacities, i)
			if up&(1<<i) != 0 {
				share = high
			}
			total, moves = total+share, moves+max(0, share-has[i].Len())
		}
		if total == usergroup.Count {
			best = min(best, moves)
		}
	}
	return best
}

func TestOneWrongCapacityDoesNotTakeAllGroups(t *testing.T) {
	if gains := spread([]uint32{100, 100, 1e6}, make([]set, 3), usergroup.All()); gains[0].Len() < usergroup.Count/12 {
		t.Errorf("a usual host gets %d groups", gains[0].Len())
	}
}
