package dovecot

import (
	"slices"
	"testing"
)

func TestThePasswordDatabaseHasLostItsUsersOnlyIfItLacksThreeThatItHad(t *testing.T) {
	var known knownUsers
	has := []string{"ann", "ben", "cem", "dan"}
	areLost := func(want bool) {
		t.Helper()
		for range 2 * sampleSize {
			known.ask(func(user string) (bool, error) { return slices.Contains(has, user), nil })
		}
		if known.areLost() != want {
			t.Fatalf("it has %v, and the sample is %v", has, known.sample)
		}
	}
	for _, names := range [][]string{{"alias-1", "alias-2", "alias-3"}, has} {
		for _, user := range names {
			known.add(user)
		}
		areLost(false)
	}
	has = []string{"cem", "dan"}
	areLost(false)
	has = nil
	areLost(true)
	has = []string{"ann", "ben"}
	areLost(false)

	has = []string{"dan", "eva"} // three users were deleted
	areLost(true)
	known.add("eva")
	areLost(false)
}
