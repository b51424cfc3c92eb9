package main

import (
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ambiguousNumber matches numbers such as 2.000 and 1.500. A decimal does not need the last zero.
var ambiguousNumber = regexp.MustCompile(`^[1-9][0-9]{0,2}\.[0-9]{2}0$`)

// numberWarnings says how each number of a YAML file is read whose point may be meant as a mark between
// thousands. strictyaml must have accepted the file, which bounds its size.
func numberWarnings(source []byte) []*v1.Reason {
	var tree yaml.Node
	_ = yaml.Load(topology.Text(source), &tree) // strictyaml has read it
	return numberWarningsIn(&tree)
}

// numberWarningsIn does not follow aliases, so each written number has one warning.
func numberWarningsIn(n *yaml.Node) (all []*v1.Reason) {
	if n.Tag == "!!float" && ambiguousNumber.MatchString(n.Value) {
		decimal := strings.TrimSuffix(strings.TrimRight(n.Value, "0"), ".")
		all = append(all, reasons.New(reasons.NumberReadAs, "line", strconv.Itoa(n.Line),
			"written", n.Value, "decimal", decimal, "thousands", strings.Replace(n.Value, ".", "", 1)))
	}
	for _, child := range n.Content {
		all = append(all, numberWarningsIn(child)...)
	}
	return all
}
