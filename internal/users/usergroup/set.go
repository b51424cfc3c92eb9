package usergroup

import (
	"iter"
	"math/bits"
)

// Set is a set of groups.
type Set [Count / 8]byte

// All returns the set of all groups.
func All() Set { return Set{}.combine(Set{}, func(byte, byte) byte { return 0xff }) }

// From returns the set in a field of a message.
func From(field []byte) (s Set) {
	copy(s[:], field)
	return s
}

// Bytes returns the set as a field of a message.
func (s Set) Bytes() []byte {
	if s.Empty() {
		return nil
	}
	return s[:]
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
	for _, b := range s {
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

// Union returns the groups of all sets.
func Union(sets []Set) (all Set) {
	for _, s := range sets {
		all = all.Or(s)
	}
	return all
}
