package strictyaml

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
)

var (
	wholeNumber = regexp.MustCompile(`^(0|-?[1-9][0-9]*)$`)
	// wholeValue also matches 2.0, as programs write a number that they have computed.
	wholeValue    = regexp.MustCompile(`^(0|-?[1-9][0-9]*)(\.0+)?$`)
	decimalNumber = regexp.MustCompile(`^(0|-?[1-9][0-9]{0,17})(\.[0-9]+)?$`)
	// twofold matches numbers such as 2.000 and 1.500. A decimal does not need the last zero, and Format
	// never writes it.
	twofold = regexp.MustCompile(`^[1-9][0-9]{0,2}[.,][0-9]{2}0$`)
)

func (r *reader) decimal(n *yaml.Node) (protoreflect.Value, bool) {
	w, ok := r.take(n, "a number")
	if !ok {
		return protoreflect.ValueOfFloat64(0), false
	}
	f, err := strconv.ParseFloat(strings.Replace(w.text, ",", ".", 1), 64)
	switch {
	case err == nil && !w.quoted && decimalNumber.MatchString(w.text):
		return protoreflect.ValueOfFloat64(f), true
	case twofold.MatchString(w.text):
		r.refuseTwofold(w, f, protoreflect.ValueOfFloat64)
	default:
		r.refuse(RuleNumber, w.at, "expected a number in decimal digits, without quotes or a unit; found "+english.Quote(w.text), "write only digits, and a point before decimals")
	}
	return protoreflect.ValueOfFloat64(0), false
}

// refuseTwofold reports a number such as 2.000. small is its value with a decimal mark.
func (r *reader) refuseTwofold(w literal, small float64, valueOf func(float64) protoreflect.Value) {
	large := math.Round(small * 1000)
	r.suggest(valueOf(large))
	r.suggest(valueOf(small))
	r.refuse(RuleNumber, w.at, w.text+" may have a decimal mark, or a mark between thousands", fmt.Sprintf("write %v for thousands, or %v for decimals", large, small))
}

func wholeOf(kind protoreflect.Kind, i int64) protoreflect.Value {
	if kind == protoreflect.Int32Kind {
		return protoreflect.ValueOfInt32(int32(i))
	}
	return protoreflect.ValueOfUint32(uint32(i))
}

func (r *reader) number(n *yaml.Node, kind protoreflect.Kind, least, most float64) (protoreflect.Value, bool) {
	w, ok := r.take(n, "a whole number")
	if !ok {
		return wholeOf(kind, 0), false
	}
	f, err := strconv.ParseFloat(w.text, 64)
	isWhole := err == nil && f == math.Trunc(f)
	if isWhole && twofold.MatchString(w.text) {
		r.refuseTwofold(w, f, func(f float64) protoreflect.Value { return wholeOf(kind, int64(f)) })
		return wholeOf(kind, 0), false
	}
	fits := isWhole && f >= least && f <= most && !strings.ContainsAny(w.text, "xXpP_")
	fix := fmt.Sprintf("write a whole number; %s has its range", r.Doc)
	if fits {
		fix = fmt.Sprintf("write %d", int64(f))
		r.suggest(wholeOf(kind, int64(f)))
	}
	switch {
	case !wholeValue.MatchString(w.text):
		r.refuse(RuleNumber, w.at, "expected a whole number in decimal digits, found "+english.Quote(w.text), fix)
	case !fits:
		r.refuse(RuleNumber, w.at, strings.Trim(english.Quote(w.text), `"`)+" is out of range", fix)
	case w.quoted:
		r.refuse(RuleNumber, w.at, "this value is a number, but it is in quotes", fix+", without quotes")
	default:
		return wholeOf(kind, int64(f)), true
	}
	return wholeOf(kind, 0), false
}

func percentOf(m protoreflect.Message, value uint64) protoreflect.Value {
	m.Set(m.Descriptor().Fields().ByName("value"), protoreflect.ValueOfUint32(uint32(value)))
	return protoreflect.ValueOfMessage(m)
}

func (r *reader) percent(n *yaml.Node, m protoreflect.Message) (v protoreflect.Value, ok bool) {
	w, ok := r.take(n, "a percentage, as 25%")
	if !ok {
		return v, false
	}
	digits, found := strings.CutSuffix(w.text, "%")
	value, err := strconv.ParseUint(digits, 10, 32)
	fits := err == nil && value <= 100 && wholeNumber.MatchString(digits)
	if found && fits {
		return percentOf(m, value), true
	}
	if f, err := strconv.ParseFloat(w.text, 64); err == nil && f > 0 && f < 1 {
		value, fits = uint64(math.Ceil(f*100)), true
	}
	fix := "write a whole number and %, as 25%"
	if fits {
		fix = fmt.Sprintf("write %d%%", value)
		r.suggest(percentOf(m, value))
	}
	r.refuse(RulePercent, w.at, fmt.Sprintf("expected a percentage such as 25%%, found %s", english.Quote(w.text)), fix)
	return v, false
}
