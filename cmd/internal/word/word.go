// Package word formats values for people: enums, states, times and lists. It
// knows the API's messages, and must not know tables. All functions are pure
// and safe for concurrent use.
package word

import (
	"cmp"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/duration"
	"roster/proto/enum"
)

// None is the text for a missing value.
const None = "-"

// Of returns an enum's value as words in lower case, without the prefix. It
// returns None for an unspecified value.
func Of(value protoreflect.Enum) string {
	if value.Number() == 0 {
		return None
	}
	return strings.ReplaceAll(enum.Word(value), "_", " ")
}

// Time returns a time to the second. All times that Roster prints are in UTC,
// and their text says so.
func Time(t *timestamppb.Timestamp) string {
	if t == nil {
		return None
	}
	return t.AsTime().UTC().Format(time.DateTime) + " UTC"
}

// Who returns the last part of an identity: the name of a user, a member or an
// agent.
func Who(identity string) string {
	if i := strings.LastIndexByte(identity, '/'); i >= 0 && i+1 < len(identity) {
		return identity[i+1:]
	}
	return Or(identity)
}

// Person is like Who, for a sentence. A cluster without certificates knows no names, and calls each user "local".
func Person(identity string) string {
	if name := Who(identity); name != "local" {
		return name
	}
	return "an operator"
}

// By returns a user's name and their reason, such as `ann: new disk`.
func By(identity, reason string) string {
	if reason == "" {
		return Person(identity)
	}
	return Person(identity) + ": " + reason
}

// NoAnswer says for how long a member has not answered, such as `no answer for 12s`.
func NoAnswer(d *durationpb.Duration) string {
	if d == nil {
		return "no answer"
	}
	return "no answer for " + duration.Text(d.AsDuration())
}

// Clock returns the time of day in UTC, for places where the text already names
// the time zone.
func Clock(t *timestamppb.Timestamp) string {
	if t == nil {
		return "--:--:--"
	}
	return t.AsTime().UTC().Format(time.TimeOnly)
}

// List joins words with commas. It returns None for an empty list.
func List(words []string) string {
	return Or(strings.Join(words, ", "))
}

// Or returns text, or None if it is empty.
func Or(text string) string {
	return cmp.Or(text, None)
}

// YesNo returns "yes" or "no".
func YesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
