// Package metric has the names of the figures that agents measure, the rules for the names and
// values that operators add, and the rule for a total over nodes. It must not know how a figure is
// measured or used. The package is pure.
package metric

import (
	"cmp"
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

// OfClients lists the metrics that follow the clients of a service to other nodes. The other
// built-in ones belong to a daemon or a store.
func OfClients() []string { return []string{Sessions, Connections} }

// IsBuiltin reports whether every agent measures a metric.
func IsBuiltin(name string) bool {
	return name == Sessions || name == Connections || name == Queue || name == CPU
}

// Compare orders metrics: the built-in ones as in Builtin, then the others by name.
func Compare(a, b string) int {
	rank := func(name string) int { return slices.Index(append(Builtin(), name), name) }
	return cmp.Or(rank(a)-rank(b), cmp.Compare(a, b))
}

// Limits of what an agent may report.
const (
	// MaxOwn is the number of an operator's own metrics that one service of a node may have.
	MaxOwn = 8
	// MaxValue is the largest value. Sums of such values are still finite.
	MaxValue = 1e15
	// MaxStore is the length of the name of a store, in bytes.
	MaxStore = 128
)

// ValidValue reports whether a figure may have a value. NaN is not valid.
func ValidValue(name string, value float64) bool {
	return value >= 0 && value <= MaxValue && (name != CPU || value <= 100)
}

var ownName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,39}$`)

// Check returns what is wrong with the name of an operator's own metric, or "".
func Check(name string) (message, fix string) {
	if IsBuiltin(name) {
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

// Service returns the service that people mean with a name. `smtp` is the half of SMTP that has
// the metric.
func Service(name, metric string) string {
	switch {
	case name != "smtp":
		return name
	case metric == Queue:
		return "smtp-outbound"
	}
	return "smtp-inbound"
}
