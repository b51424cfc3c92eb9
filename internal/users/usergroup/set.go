package usergroup

import (
	"encoding/json"
	"fmt"
	"iter"
	"math/bits"
	"strings"

	"roster/internal/slice"
)

// Set is a set of groups. It can have the group [Test], but does not count or list it.
type Set [Count/8 + 1]byte

// All returns the set of all groups, without the test group.
func All() Set { return Set{}.combine(Set{}, func(byte, byte) byte { return 0xff }).OfUsers() }

// OfUsers returns the set without the test group.
func (s Set) OfUsers() Set {
	s[Test/8] = 0
	return s
}

// From returns the set in a field of a message.
func From(field []byte) (s Set) {
	copy(s[:], field)
	s[Test/8] &= 1
	return s
}

// Bytes returns the set as a field of a message.
func (s Set) Bytes() []byte {
	if s.Empty() {
		return nil
	}
	return s.stored()
}

// stored leaves out the byte of the test group unless it is needed, so that other sets are as earlier releases wrote them.
func (s Set) stored() []byte {
	if s.Has(Test) {
		return s[:]
	}
	return s[:Count/8]
}

// MarshalJSON returns the set as an array of numbers.
func (s Set) MarshalJSON() ([]byte, error) {
	return json.Marshal(slice.Map(s.stored(), func(b byte) int { return int(b) }))
}

// Empty reports whether the set has no group.
func (s Set) Empty() bool { return s == Set{} }

// Has reports whether the set has a group.
func (s Set) Has(group int) bool { return s[group/8]&(1<<(group%8)) != 0 }

// With returns the set with one more group.
func (s Set) With(group int) Set {
	s[group/8] |= 1 << (group % 8)
	return s
}

// Or returns the union of two sets.
func (s Set) Or(t Set) Set { return s.combine(t, func(a, b byte) byte { return a | b }) }

// And returns the groups that both sets have.
func (s Set) And(t Set) Set { return s.combine(t, func(a, b byte) byte { return a & b }) }

// Without returns the groups that t does not have.
func (s Set) Without(t Set) Set { return s.combine(t, func(a, b byte) byte { return a &^ b }) }

func (s Set) combine(t Set, op func(a, b byte) byte) Set {
	for i := range s {
		s[i] = op(s[i], t[i])
	}
	return s
}

// Len returns the number of groups.
func (s Set) Len() (n int) {
	for _, b := range s.OfUsers() {
		n += bits.OnesCount8(b)
	}
	return n
}

// Groups yields the groups in ascending order.
func (s Set) Groups() iter.Seq[int] {
	return func(yield func(int) bool) {
		for group := range Count {
			if s.Has(group) && !yield(group) {
				return
			}
		}
	}
}

// First returns the lowest groups, up to a number.
func (s Set) First(most int) (first Set) {
	for group := range s.Groups() {
		if first.Len() < most {
			first = first.With(group)
		}
	}
	return first
}

// Ranges returns the groups as text, such as "00-0f 8b".
func (s Set) Ranges() string {
	var ranges []string
	s = s.OfUsers()
	for first := range s.Groups() {
		if first > 0 && s.Has(first-1) {
			continue
		}
		last := first
		for s.Has(last + 1) {
			last++
		}
		text := Name(first)
		if last > first {
			text += "-" + Name(last)
		}
		ranges = append(ranges, text)
	}
	return strings.Join(ranges, " ")
}

// Name returns the name of a group.
func Name(group int) string {
	if group == Test {
		return "test"
	}
	return fmt.Sprintf("%02x", group)
}

// Union returns the groups of all sets.
func Union(sets []Set) (all Set) {
	for _, s := range sets {
		all = all.Or(s)
	}
	return all
}
