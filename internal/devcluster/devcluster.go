// Package devcluster lets status know that it runs in `roster dev`, which has no hosts and no units.
// The ids of its members have a mark that random ids cannot have.
package devcluster

import "strings"

const mark = "dev-"

// MemberID turns a random id into that of a member of `roster dev`.
func MemberID(random string) string { return mark + random }

// HasMember reports whether an id is that of a member of `roster dev`.
func HasMember(id string) bool { return strings.HasPrefix(id, mark) }
