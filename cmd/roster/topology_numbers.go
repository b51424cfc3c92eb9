package main

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ambiguousNumber matches numbers such as 2.000 and 1.500. A decimal does not need the last zero.
var ambiguousNumber = regexp.MustCompile(`^[1-9][0-9]{0,2}\.[0-9]{2}0$`)

// numberWarnings says how each number of a YAML file is read whose point may be meant as a mark between
// thousands. strictyaml must have accepted the file, which bounds its size.
func numberWarnings(source []byte) (all []*v1.Reason) {
	text := strings.ReplaceAll(string(topology.Text(source)), "\r\n", "\n")
	for _, t := range lexer.Tokenize(text) {
		if t.Type != token.FloatType || !ambiguousNumber.MatchString(t.Value) {
			continue
		}
		decimal := strings.TrimSuffix(strings.TrimRight(t.Value, "0"), ".")
		all = append(all, reasons.New(reasons.NumberReadAs, "line", strconv.Itoa(t.Position.Line),
			"written", t.Value, "decimal", decimal, "thousands", strings.Replace(t.Value, ".", "", 1)))
	}
	return all
}
