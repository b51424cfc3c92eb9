package loadfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"roster/internal/load/metric"
)

// Name names a series, in lower case. Metric is empty if the file names only the service.
type Name struct{ Service, Metric string }

// String returns the name for a message, in quotes.
func (n Name) String() string { return quote(strings.TrimSpace(n.Service + " " + n.Metric)) }

func (n Name) compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Service, o.Service), cmp.Compare(n.Metric, o.Metric))
}

// origin says what a value measures. node is empty for a total.
type origin struct {
	Name
	node string
}

func (o origin) compare(p origin) int {
	return cmp.Or(o.Name.compare(p.Name), cmp.Compare(o.node, p.node))
}

func originOf(service, name, node string) origin {
	o := origin{Name{strings.ToLower(service), strings.ToLower(name)}, strings.ToLower(node)}
	if o.Metric != "" {
		o.Service = metric.Service(o.Service, o.Metric)
	}
	if o.node == "total" || o.node == "sum" || o.node == "all" {
		o.node = ""
	}
	return o
}

// nodeKeys are the columns and labels that name a node. The first one that exists counts.
var nodeKeys = []string{"node", "node_id", "host", "hostname", "server", "machine", "pod", "instance"}

var (
	label      = regexp.MustCompile(`(\w+) *= *"([^"]*)"`)
	smtpHalf   = regexp.MustCompile(`smtp[ _](inbound|outbound)`)
	legendWord = regexp.MustCompile(`[\pL\pN][^\s\pZ:,/|()]*`)
)

// fromLabels reads the labels of a series of Prometheus.
func fromLabels(labels map[string]string) origin {
	if labels["__name__"] == "roster_service_load" { // its instance is the leader
		return originOf(labels["service"], labels["metric"], "")
	}
	node := ""
	for _, key := range nodeKeys {
		node = cmp.Or(node, labels[key])
	}
	prefix, name := cutMetric(labels["__name__"])
	return originOf(cmp.Or(labels["service"], prefix), cmp.Or(labels["metric"], name, prefix), node)
}

// fromLegend reads the name of a column: labels in braces, or a service, a metric and perhaps a node.
func fromLegend(legend string) origin {
	legend = smtpHalf.ReplaceAllString(strings.ToLower(legend), "smtp-$1")
	if name, rest, found := strings.Cut(legend, "{"); found {
		labels := map[string]string{"__name__": strings.TrimSpace(name)}
		for _, match := range label.FindAllStringSubmatch(rest, -1) {
			labels[match[1]] = match[2]
		}
		return fromLabels(labels)
	}
	words := legendWord.FindAllString(legend, -1)
	switch at := slices.IndexFunc(words, metric.IsBuiltin); {
	case len(words) < 2:
		service, name := cutMetric(legend)
		return originOf(service, name, "")
	case at == 0:
		words[0], words[1] = words[1], words[0]
	case at > 1: // the node comes first
		words = slices.Concat(words[at-1:], words[:at-1])
	}
	return originOf(words[0], words[1], strings.Join(words[2:], " "))
}

// cutMetric cuts a built-in metric from the end of a word such as imap_sessions.
func cutMetric(word string) (before, name string) {
	if at := strings.LastIndexAny(word, "_.-"); at > 0 && metric.IsBuiltin(word[at+1:]) {
		return word[:at], word[at+1:]
	}
	return word, ""
}
