package usergroup

import (
	"crypto/md5"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Test is the number of the test group. It has the accounts of verifiers, so that they can move without
// any other user. Such an account is not in its home, which is the group that [Of] gives it.
const Test = Count

// MostTests limits the names in the test group.
const MostTests = 8

// testDomain begins a domain that has only test accounts.
const testDomain = "roster-test."

// Tests has the names in the test group, as their hashes. The zero value has none.
type Tests string

// TestsOf returns the names with some hashes. It leaves out each text that is not a hash.
func TestsOf(hashes []string) Tests {
	valid := slices.DeleteFunc(slices.Clone(hashes), func(hash string) bool {
		return len(hash) != 2*md5.Size || strings.Trim(hash, "0123456789abcdef") != ""
	})
	slices.Sort(valid)
	return Tests(strings.Join(slices.Compact(valid), " "))
}

// TestsIn returns the names in the test group of a table.
func TestsIn(t *v1.UserTable) Tests { return TestsOf(t.GetTests().GetAccounts()) }

// MaySeparate reports whether an account may be in the test group. By domain, its whole domain would be
// there, and Roster has no list of that domain's users. So the domain's name must say that it has no others.
func MaySeparate(by v1.Grouping, user string) bool {
	return by == v1.Grouping_GROUPING_BY_NAME || strings.HasPrefix(strings.ToLower(hashed(by, user)), testDomain)
}

// Hash returns the hash by which a table names a user.
func Hash(by v1.Grouping, user string) string {
	sum := md5.Sum([]byte(hashed(by, user)))
	return hex.EncodeToString(sum[:])
}

// Home returns the group that a user with some hash has outside the test group.
func Home(hash string) int {
	group, _ := strconv.ParseUint(hash[:2], 16, 8) // TestsOf has checked it
	return int(group)
}

// Hashes returns the hashes, sorted.
func (t Tests) Hashes() []string {
	if t == "" {
		return nil
	}
	return strings.Fields(string(t))
}

// Has reports whether the name with some hash is in the test group.
func (t Tests) Has(hash string) bool { return slices.Contains(t.Hashes(), hash) }

// OfHash returns the group of the user with some hash.
func (t Tests) OfHash(hash string) int {
	if t.Has(hash) {
		return Test
	}
	return Home(hash)
}

// Of returns the group of a user.
func (t Tests) Of(by v1.Grouping, user string) int { return t.OfHash(Hash(by, user)) }

// Homes returns the homes of the names.
func (t Tests) Homes() (homes Set) {
	for _, hash := range t.Hashes() {
		homes = homes.With(Home(hash))
	}
	return homes
}

// All returns all groups. The test group exists only while it has a name.
func (t Tests) All() Set {
	if t == "" {
		return All()
	}
	return All().With(Test)
}

// Convert returns the groups that now have the users whom some groups had with other names in the test group.
func (t Tests) Convert(groups Set, before Tests) Set {
	after := groups
	for _, hash := range slices.Concat(before.Hashes(), t.Hashes()) {
		if groups.Has(before.OfHash(hash)) {
			after = after.With(t.OfHash(hash))
		}
	}
	return after.And(t.All())
}

// Whole returns those of some groups that would have no further user without the test group.
func (t Tests) Whole(groups Set) Set {
	if groups.Has(Test) {
		return groups.OfUsers()
	}
	return groups.Without(t.Homes())
}
