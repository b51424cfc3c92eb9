package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/schema"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/enum"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// findings are the faults that this package's rules find.
type findings struct {
	strictyaml.Findings
	// rules is the schema whose rules apply. So far, all schemas have the same ones.
	rules schema.Number
}

type path = strictyaml.Path

// check validates a value with allows, a function of package naming. For an invalid value,
// it adds a finding and returns false.
func (f *findings) check(rule string, at path, value string, allows func(string) (message, fix string)) bool {
	message, fix := allows(value)
	if message != "" {
		f.Add(rule, at, message, validFix(value, fix, allows))
	}
	return message == ""
}

// validFix corrects a fix whose spelling of a value needs quotes in a file, or has another fault.
func validFix(value, fix string, allows func(string) (message, fix string)) string {
	for _, meant := range []string{naming.Latin(strings.ToLower(value)), strings.TrimSpace(value)} {
		if fix != "write "+meant && fix != fmt.Sprintf("write %q", meant) {
			continue
		}
		if message, next := allows(meant); message != "" {
			return next
		}
		return "write " + strictyaml.Quote(meant)
	}
	return fix
}

func (f *findings) name(name string, at path) bool { return f.check(ruleName, at, name, naming.Plain) }

func (f *findings) tooMany(have, most int, what string, at path) bool {
	if have > most {
		f.Add(ruleTooMany, at, fmt.Sprintf("there are %d %s; %d are allowed", have, what, most), "remove some")
	}
	return have > most
}

// labels checks the labels of a `where` or a `requires`.
func (f *findings) labels(labels map[string]*v1.LabelValues, at path) {
	if f.tooMany(len(labels), maxLabels, "labels", at) {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		below := at.To(key)
		if message, fix := naming.LabelKey(key); message != "" {
			f.AddKey(ruleLabelKey, below, message, fix)
		}
		values := labels[key].GetValues()
		if len(values) == 0 {
			f.Add(ruleWhere, below, fmt.Sprintf("the label %s has no value, so no node can match", english.Quote(key)), "write the values that match, or remove the label")
		}
		if f.tooMany(len(values), maxLabelValues, "values of a label", below) {
			continue
		}
		for i, value := range values {
			if f.check(ruleLabelValue, below.Item(i), value, naming.LabelValue) && slices.Contains(values[:i], value) {
				f.Add(ruleWhere, below.Item(i), fmt.Sprintf("the value %s is listed twice", english.Quote(value)), "keep one of them")
			}
		}
	}
}

// enumValue reports an enum value that this release does not know. It cannot come
// from a file, but it can be in a message from a newer release.
func (f *findings) enumValue(value protoreflect.Enum, at path) {
	if value.Descriptor().Values().ByNumber(value.Number()) == nil {
		f.Add(strictyaml.RuleWord, at, fmt.Sprintf("the value %d has no name", value.Number()), "write one of "+strings.Join(enum.Words(value.Descriptor()), ", "))
	}
}

// duration adds a finding and returns false if d is out of range. A nil d is valid.
func (f *findings) duration(rule string, at path, what string, d *durationpb.Duration, least, most time.Duration) bool {
	have := d.AsDuration()
	if d == nil || d.CheckValid() == nil && have%time.Millisecond == 0 && have >= least && have <= most {
		return true
	}
	f.Add(rule, at, fmt.Sprintf("%s takes %s to %s; %s is out of range", what, duration.Text(least), duration.Text(most), duration.Text(have)),
		durationFix(least, most))
	return false
}

func durationFix(least, most time.Duration) string {
	return fmt.Sprintf("write one from %s to %s", duration.Text(least), duration.Text(most))
}

func poolTitle(pool *v1.Pool) string {
	if pool.GetName() == "" {
		return "the pool"
	}
	return "pool " + pool.GetName()
}
