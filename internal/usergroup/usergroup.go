// Package usergroup has the terms that members and agents share to keep each user on one node: the
// group of a user, sets of groups, and what a mail server must do. It must not know Dovecot's files,
// or how owners are chosen. It holds no state. Begin reading at [Of] and [Server].
package usergroup

import (
	"crypto/md5"
	"iter"
	"math/bits"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Count is the number of groups.
const Count = 256

// On reports whether a grouping keeps each user on one node.
func On(by v1.Grouping) bool { return by > v1.Grouping_GROUPING_OFF }

// Of returns the group of a user, whose name is as Dovecot has it after the login.
func Of(by v1.Grouping, user string) int {
	if by == v1.Grouping_GROUPING_BY_DOMAIN {
		_, user, _ = strings.Cut(user, "@")
	}
	return int(md5.Sum([]byte(user))[0])
}

// Percent returns the share of some groups. It is 0 or 100 only for none or all.
func Percent(groups int) int {
	if groups == 0 || groups >= Count {
		return groups * 100 / Count
	}
	return min(max(1, (groups*100+Count/2)/Count), 99)
}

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
