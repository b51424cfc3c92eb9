package loadfile

import (
	"cmp"
	"regexp"
	"slices"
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

// blanks are the cells that mean "no value", in lower case.
var blanks = []string{"", "nan", "null", "undefined", "-", "n/a", "#n/a"}

func (n notation) read(text string) (float64, bool) {
	if strings.Trim(text, "0123456789") != "" { // most cells have only digits
		text = strings.TrimSpace(strings.TrimSuffix(spaces.Replace(text), "%"))
		if !n.pattern.MatchString(text) {
			return 0, false
		}
		text = strings.ReplaceAll(strings.ReplaceAll(text, " ", ""), n.thousands, "")
		text = strings.Replace(text, n.decimal, ".", 1)
	}
	value, err := strconv.ParseFloat(text, 64)
	return value, err == nil && value <= maxValue
}

// numberColumn finds the one notation that fits all values of a file.
type numberColumn struct {
	// only has the first cell that fits only that notation. twofold is the first that fits both differently.
	only    [2]cell
	twofold cell
}

func (n *numberColumn) see(c cell) error {
	point, fitsPoint := notations[0].read(c.text)
	comma, fitsComma := notations[1].read(c.text)
	switch {
	case fitsPoint && fitsComma:
		if point != comma {
			n.twofold = cmp.Or(n.twofold, c)
		}
	case fitsPoint:
		n.only[0] = cmp.Or(n.only[0], c)
	case fitsComma:
		n.only[1] = cmp.Or(n.only[1], c)
	case !slices.Contains(blanks, strings.ToLower(c.text)):
		return fault(c.line, `write a number from 0 to 10^15, without a unit; in Grafana, turn off "Formatted data"`, "%s is not a value", quote(c.text))
	}
	return nil
}

// notation returns the notation of the cells that it has seen. points is that of format.
func (n *numberColumn) notation(points bool) (notation, error) {
	const fix = "write the numbers without a mark between thousands, and with one decimal mark, as 9100 or 9.1"
	switch first, second := n.only[0], n.only[1]; {
	case first.text != "" && second.text != "":
		if first.line > second.line {
			first, second = second, first
		}
		return notation{}, ambiguous(second.line, fix, "%s has another decimal mark than %s in line %d", quote(second.text), quote(first.text), first.line)
	case second.text != "":
		return notations[1], nil
	case first.text != "", n.twofold.text == "", points && !strings.Contains(n.twofold.text, ","):
		return notations[0], nil
	}
	return notation{}, ambiguous(n.twofold.line, fix, "%s may have a decimal mark, or a mark between thousands", quote(n.twofold.text))
}
