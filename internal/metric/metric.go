// Package metric has the names of the figures that agents measure, and the rule for the names
// that operators add. It must not know how a figure is measured or used.
package metric

import (
	"fmt"
	"regexp"
	"slices"

	"roster/proto/english"
	"roster/proto/spelling"
)

// The metrics that every agent measures.
const (
	Sessions    = "sessions"
	Connections = "connections"
	Queue       = "queue"
	CPU         = "cpu"
)

// Builtin lists the metrics that every agent measures.
func Builtin() []string { return []string{Sessions, Connections, Queue, CPU} }

var ownName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,39}$`)

// Check returns what is wrong with the name of an operator's own metric, or "".
func Check(name string) (message, fix string) {
	if slices.Contains(Builtin(), name) {
		return fmt.Sprintf("the metric %s is built in", name), "choose another name"
	}
	if near, ok := spelling.Nearest(name, Builtin()); ok {
		return fmt.Sprintf("the metric %s is hard to tell from %s", english.Quote(name), near), fmt.Sprintf("write %s, or give your own metric another name", near)
	}
	if !ownName.MatchString(name) {
		return english.Quote(name) + " is not a name of a metric", "write at most 40 lower-case letters, digits, - and _, beginning with a letter"
	}
	return "", ""
}
