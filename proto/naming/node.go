package naming

import (
	"fmt"
	"strings"
	"unicode"

	"roster/proto/english"
	"roster/proto/readable"
)

// The limits of a node. They hold for an agent's config, a list of nodes, the API and the state.
const (
	// MaxCapacity is the highest capacity.
	MaxCapacity = 1_000_000
	// MaxLabels is the maximum number of labels.
	MaxLabels = 64
	// MaxServices is the maximum number of services.
	MaxServices = 64
	// MaxEndpoints is the maximum number of endpoints of one service.
	MaxEndpoints = 16

	maxHost = 253
	maxPath = 1024
)

// Region is the rule for the region of a node. It is the rule for zones, without `/`.
func Region(region string) (message, fix string) {
	if strings.Contains(region, "/") {
		return fmt.Sprintf("the region %s has a slash, which separates a region from its zone", english.Quote(region)), "write " + english.Quote(strings.ReplaceAll(region, "/", "-"))
	}
	return shortText("region", region)
}

// Zone is the rule for the zone of a node: a label value of at most 63 bytes. An empty zone is
// valid, and means that it is not known.
func Zone(zone string) (message, fix string) { return shortText("zone", zone) }

func shortText(noun, name string) (message, fix string) {
	if message, fix := tooLong(noun, name, MaxName); message != "" {
		return message, fix
	}
	return valueFault(name)
}

// valueFault is like textFault, but accepts several scripts unless one word has letters that
// look alike. Commands have always accepted a zone such as 東京-1a.
func valueFault(text string) (message, fix string) {
	if message, fix := invisibleFault(text); message != "" {
		return message, fix
	}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		latin := strings.ContainsFunc(word, func(r rune) bool { return unicode.Is(unicode.Latin, r) })
		if latin && strings.ContainsFunc(word, func(r rune) bool { return unicode.In(r, unicode.Cyrillic, unicode.Greek) }) {
			return textFault(text)
		}
	}
	return "", ""
}

// NodeLabelKey is the rule for the key of a label that a node gets. Unlike a key in a `where`,
// it is not region, zone or id.
func NodeLabelKey(key string) (message, fix string) {
	if key == "region" || key == "zone" || key == "id" {
		return key + " is a key of the node, not one of its labels", "write it beside labels"
	}
	return LabelKey(key)
}

// NodeLabelValue is the rule for the value of a label that a node gets: a label value of at most
// 128 bytes.
func NodeLabelValue(value string) (message, fix string) {
	if value == "" {
		return LabelValue(value)
	}
	if message, fix := tooLong("value of a label", value, maxLabelValue); message != "" {
		return message, fix
	}
	return valueFault(value)
}

// Capacity is the rule for the capacity of a node. Callers that read 0 as "not set" do not
// call it for 0.
func Capacity(capacity uint32) (message, fix string) {
	if capacity < 1 || capacity > MaxCapacity {
		return fmt.Sprintf("a capacity of %d is out of range", capacity), fmt.Sprintf("write one from 1 to %d; most nodes have 100", MaxCapacity)
	}
	return "", ""
}

// Storage is the rule for the name of a store. It is the rule for zones, and `local` has only
// one spelling. An empty name is valid, and means that the store is not known.
func Storage(name string) (message, fix string) {
	if name != "local" && strings.EqualFold(name, "local") {
		return english.Quote(name) + " looks like local, but would name a store that other nodes reach too", "write local"
	}
	return shortText("name of a store", name)
}

// Host is the rule for the size and the characters of an endpoint's host.
func Host(host string) (message, fix string) { return printable("host", host, maxHost) }

// Path is the rule for the size and the characters of an endpoint's path.
func Path(path string) (message, fix string) { return printable("path", path, maxPath) }

// AtMost is the rule for the number of labels, services or endpoints, which noun names.
func AtMost(most, count int, noun string) (message, fix string) {
	if count > most {
		return fmt.Sprintf("there are %d %s; %d are allowed", count, noun, most), "remove some"
	}
	return "", ""
}

func printable(noun, text string, most int) (message, fix string) {
	if strings.ContainsFunc(text, func(r rune) bool { return !readable.Printable(r) }) {
		return fmt.Sprintf("the %s %s has a character that cannot be seen", noun, english.Quote(text)), "remove it"
	}
	return tooLong(noun, text, most)
}

func tooLong(noun, text string, most int) (message, fix string) {
	if len(text) > most {
		return fmt.Sprintf("the %s has %d bytes; %d are allowed", noun, len(text), most), "shorten it"
	}
	return "", ""
}
