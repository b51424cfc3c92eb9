package site

import "testing"

func TestTheTourWalksEveryOrderedPairOnce(t *testing.T) {
	walk := Tour("a", "b", "c", "d", "e", "f")
	seen := map[[2]string]bool{}
	for i := range len(walk) - 1 {
		seen[[2]string{walk[i], walk[i+1]}] = true
	}
	if len(walk) != 31 || len(seen) != 30 {
		t.Errorf("%d steps over %d pairs: %v", len(walk)-1, len(seen), walk)
	}
}
