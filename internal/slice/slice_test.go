package slice

import (
	"slices"
	"strconv"
	"testing"
)

func TestResultsKeepTheOrderAndLeaveTheItemsAlone(t *testing.T) {
	items := []int{3, 2, 1}
	odd := Filter(items, func(n int) bool { return n%2 == 1 })
	if got := Map(odd, strconv.Itoa); !slices.Equal(got, []string{"3", "1"}) || !slices.Equal(items, []int{3, 2, 1}) {
		t.Errorf("got %v from %v", got, items)
	}
}

func TestAnEmptyResultIsNil(t *testing.T) {
	if Map([]int{}, strconv.Itoa) != nil || Filter([]int{1}, func(int) bool { return false }) != nil {
		t.Error("a result is not nil")
	}
}

func TestFindReturnsTheFirstItemWithTheKey(t *testing.T) {
	items, key := []*int{new(1), new(2), new(2)}, func(n *int) string { return strconv.Itoa(*n) }
	if Find(items, key, "2") != items[1] || Find(items, key, "3") != nil {
		t.Error("Find returned another item")
	}
}
