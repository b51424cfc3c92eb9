package strictyaml

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/enum"
	"roster/proto/spelling"
)

// scalar reads a single value. It uses only the text in the file, and never the
// value from the YAML library: the library reads 010 as eight and 1_000 as a
// thousand. If scalar refuses the value, it marks the place as unread.
func (r *reader) scalar(n *yaml.Node, m protoreflect.Message, field protoreflect.FieldDescriptor, at *Place) protoreflect.Value {
	r.meant = nil
	v, ok := r.one(n, m, field)
	if !ok {
		at.unread = true
		r.keep(guess{at: at, in: m, field: field, meant: r.meant, entry: field.IsList() || field.ContainingMessage().IsMapEntry()})
	}
	return v
}

func (r *reader) one(n *yaml.Node, m protoreflect.Message, field protoreflect.FieldDescriptor) (v protoreflect.Value, ok bool) {
	switch field.Kind() {
	case protoreflect.StringKind:
		w, ok := r.take(n, "text")
		if ok && !r.asText(w) {
			return protoreflect.ValueOfString(strings.Trim(w.text, typographic)), false
		}
		return protoreflect.ValueOfString(w.text), ok
	case protoreflect.BoolKind:
		return r.boolean(n)
	case protoreflect.Uint32Kind:
		return r.number(n, field.Kind(), 0, math.MaxUint32)
	case protoreflect.Int32Kind:
		return r.number(n, field.Kind(), math.MinInt32, math.MaxInt32)
	case protoreflect.DoubleKind:
		return r.decimal(n)
	case protoreflect.EnumKind:
		return r.word(n, field.Enum())
	case protoreflect.MessageKind:
		if field.Message().FullName() == percentName {
			return r.percent(n, m.NewField(field).Message())
		}
		return r.duration(n)
	}
	r.refuse(RuleKind, nodePosition(n), "this value has no form in a file", "remove the key")
	return v, false
}

// literal is a single value as it is written in the file.
type literal struct {
	text string
	// quoted says that every YAML reader takes the value for text.
	quoted bool
	at     Position
}

// take returns the text of a single value. It reports other kinds of nodes.
func (r *reader) take(n *yaml.Node, want string) (literal, bool) {
	if n.Kind == yaml.ScalarNode && !isNull(n) {
		return literalOf(n), true
	}
	r.wrongKind(n, want)
	return literal{}, false
}

func literalOf(n *yaml.Node) literal {
	const block = yaml.LiteralStyle | yaml.FoldedStyle
	w := literal{text: n.Value, quoted: n.Style&(block|yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0, at: nodePosition(n)}
	if n.Style&block != 0 {
		// After `>` or `|`, YAML keeps the last line break. It would become a part of a path or a name.
		w.text = strings.TrimRight(w.text, "\n")
	}
	return w
}

// asText reports text without quotes that another YAML reader could take for a
// boolean, a number, a time or null.
func (r *reader) asText(w literal) bool {
	if kind := ambiguousType(w.text); kind != "" && !w.quoted {
		r.suggest(protoreflect.ValueOfString(w.text))
		r.refuse(RuleQuote, w.at, fmt.Sprintf("YAML reads %s as %s, but this value is text", w.text, kind), fmt.Sprintf("write it in quotes: %q", w.text))
		return false
	}
	bare := strings.TrimLeft(w.text, typographic)
	if inner := strings.TrimRight(bare, typographic); !w.quoted && bare != w.text && inner != bare {
		r.suggest(protoreflect.ValueOfString(inner))
		r.refuse(RuleQuote, w.at, fmt.Sprintf("%s has typographic quotes, which YAML reads as part of the text", w.text), fmt.Sprintf("write %q", inner))
		return false
	}
	return true
}

// typographic has the quotes that word processors use in place of plain ones.
const typographic = "“”„‟«»‘’‚‛"

var (
	numberLike = regexp.MustCompile(`^[-+]?(\.?[0-9][0-9_]*(\.[0-9_]*)?([eE][-+]?[0-9]+)?|0x[0-9a-fA-F_]+|0o[0-7_]+|0b[01_]+|\.(?i:inf))$|^\.(?i:nan)$`)
	timeLike   = regexp.MustCompile(`^([0-9]+(:[0-9]{1,2})+(\.[0-9]*)?|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}.*)$`)
)

// ambiguousType returns the type for which a YAML reader could take text without
// quotes. It returns "" if the text can only be text.
func ambiguousType(text string) string {
	switch strings.ToLower(text) {
	case "yes", "no", "on", "off", "true", "false":
		return "a truth value"
	case "null", "~", "":
		return "nothing"
	}
	if numberLike.MatchString(text) {
		return "a number"
	}
	if timeLike.MatchString(text) {
		return "a time"
	}
	return ""
}

func (r *reader) boolean(n *yaml.Node) (v protoreflect.Value, ok bool) {
	v = protoreflect.ValueOfBool(false)
	w, ok := r.take(n, "true or false")
	if !ok {
		return v, false
	}
	if !w.quoted {
		switch w.text { // every YAML reader accepts these three spellings
		case "true", "True", "TRUE":
			return protoreflect.ValueOfBool(true), true
		case "false", "False", "FALSE":
			return protoreflect.ValueOfBool(false), true
		}
	}
	fix := "write true or false, without quotes"
	switch strings.ToLower(w.text) {
	case "yes", "on", "true", "y":
		fix = "write true, without quotes"
		r.suggest(protoreflect.ValueOfBool(true))
	case "no", "off", "false", "n":
		fix = "write false, without quotes"
		r.suggest(protoreflect.ValueOfBool(false))
	}
	r.refuse(RuleBool, w.at, fmt.Sprintf("expected true or false, found %s", english.Quote(w.text)), fix)
	return v, false
}

// hyphens returns the word of an enum as files have it. JSON has by_name for by-name.
func hyphens(word string) string { return strings.ReplaceAll(word, "_", "-") }

func (r *reader) word(n *yaml.Node, d protoreflect.EnumDescriptor) (v protoreflect.Value, ok bool) {
	v = protoreflect.ValueOfEnum(0)
	want := hyphens(strings.Join(enum.Words(d), ", "))
	words := strings.Split(want, ", ")
	w, ok := r.take(n, "one of "+want)
	if !ok {
		return v, false
	}
	if i := slices.Index(words, hyphens(w.text)); i >= 0 {
		return protoreflect.ValueOfEnum(d.Values().Get(i + 1).Number()), true
	}
	fix := "write one of " + want
	lower := strings.ToLower(w.text)
	if near, ok := spelling.Nearest(lower, words); ok {
		fix = fmt.Sprintf("did you mean %s?", near)
	}
	for _, word := range words {
		if lower == word || strings.HasSuffix(lower, "_"+word) {
			fix = "write " + word
		}
	}
	r.refuse(RuleWord, w.at, fmt.Sprintf("expected one of %s, found %s", want, english.Quote(w.text)), fix)
	return v, false
}

func (r *reader) duration(n *yaml.Node) (v protoreflect.Value, ok bool) {
	w, ok := r.take(n, "a duration, as 90s or 1h30m")
	if !ok {
		return v, false
	}
	d, err := duration.Parse(w.text)
	if fault, ok := errors.AsType[*duration.Error](err); ok {
		for _, meant := range duration.Meant(w.text) {
			r.suggest(protoreflect.ValueOfMessage(durationpb.New(meant).ProtoReflect()))
		}
		r.refuse(RuleDuration, w.at, fault.Message, fault.Fix)
		return v, false
	}
	return protoreflect.ValueOfMessage(durationpb.New(d).ProtoReflect()), true
}
