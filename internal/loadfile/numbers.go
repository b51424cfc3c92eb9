package loadfile

import (
	"regexp"
	"strconv"
	"strings"
)

// maxValue is the largest value of a row.
const maxValue = 1e15

// notation is one way to write numbers.
type notation struct {
	decimal, thousands string
	pattern            *regexp.Regexp
}

var notations = [2]notation{
	{".", ",", regexp.MustCompile(`^\+?([0-9]+|[1-9][0-9]{0,2}((,[0-9]{3})+|( [0-9]{3})+)|[1-9][0-9]?(,[0-9]{2})+,[0-9]{3})?(\.[0-9]*)?([eE][-+]?[0-9]+)?$`)},
	{",", ".", regexp.MustCompile(`^\+?([0-9]+|[1-9][0-9]{0,2}((\.[0-9]{3})+|( [0-9]{3})+))?(,[0-9]*)?([eE][-+]?[0-9]+)?$`)},
}

// spaces makes all other marks between thousands a space.
var spaces = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "'", " ", "’", " ")

func (n notation) read(text string) (float64, bool) {
	if !n.pattern.MatchString(text) {
		return 0, false
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, " ", ""), n.thousands, "")
	value, err := strconv.ParseFloat(strings.Replace(text, n.decimal, ".", 1), 64)
	return value, err == nil && value <= maxValue
}

// readNumbers reads a column in the one notation that fits all its cells.
func readNumbers(cells []cell, separator rune) ([]float64, error) {
	values := [2][]float64{make([]float64, len(cells)), make([]float64, len(cells))}
	// only has the first cell that fits only that notation. twofold is the first that fits both differently.
	var only [2]*cell
	var twofold *cell
	for i := range cells {
		c, text := &cells[i], strings.TrimSpace(strings.TrimSuffix(spaces.Replace(cells[i].text), "%"))
		var fits [2]bool
		for n := range notations {
			values[n][i], fits[n] = notations[n].read(text)
		}
		switch {
		case !fits[0] && !fits[1]:
			return nil, fault(c.line, "write a number from 0 to 10^15, without a unit", "%s is not a value", quote(c.text))
		case !fits[1] && only[0] == nil:
			only[0] = c
		case !fits[0] && only[1] == nil:
			only[1] = c
		case fits[0] && fits[1] && values[0][i] != values[1][i] && twofold == nil:
			twofold = c
		}
	}
	const fix = "write the numbers without a mark between thousands, and with one decimal mark, as 9100 or 9.1"
	switch {
	case only[0] != nil && only[1] != nil:
		first, second := only[0], only[1]
		if first.line > second.line {
			first, second = second, first
		}
		e := fault(second.line, fix, "%s has another decimal mark than %s in line %d", quote(second.text), quote(first.text), first.line)
		e.Ambiguous = true
		return nil, e
	case only[1] != nil:
		return values[1], nil
	// Programs that separate with commas write decimal points.
	case only[0] != nil, twofold == nil, separator == ',' && !strings.Contains(twofold.text, ","):
		return values[0], nil
	}
	e := fault(twofold.line, fix, "%s may have a decimal mark, or a mark between thousands", quote(twofold.text))
	e.Ambiguous = true
	return nil, e
}
