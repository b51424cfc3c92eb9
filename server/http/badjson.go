package http

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/enum"
	"roster/proto/readable"
	"roster/proto/spelling"
)

// protojson decides which bodies are accepted. This file only explains a refusal: it
// gives protojson smaller and smaller parts of the body, until it has found the wrong one.

// bodyError says where a request's body is wrong, and what to send instead.
type bodyError struct{ place, fault, fix string }

func (e *bodyError) Error() string { return e.place + " " + e.fault + "; fix: " + e.fix }

const (
	wholeBody = "the body"
	// topologyFix says how to send a file, which callers often send as it is.
	topologyFix = `send a file in base64, as in {"source": "$(base64 -w0 topology.yaml)"}`
	// deepest bounds the search. No request has nearly as many levels.
	deepest = 16
)

// explainBody explains why protojson refused a body for a message.
func explainBody(body []byte, d protoreflect.MessageDescriptor) *bodyError {
	text := bytes.TrimSpace(body)
	switch {
	case len(text) == 0:
		return &bodyError{wholeBody, "is empty", "send a JSON object, {} at least"}
	case bytes.HasPrefix(body, []byte("\xef\xbb\xbf")):
		return &bodyError{wholeBody, "begins with a byte order mark (BOM)", "remove its first three bytes, or save the file as UTF-8 without BOM"}
	case bytes.HasPrefix(body, []byte("\xff\xfe")), bytes.HasPrefix(body, []byte("\xfe\xff")):
		return &bodyError{wholeBody, "begins with the byte order mark (BOM) of UTF-16", "save the file as UTF-8 without BOM"}
	case !utf8.Valid(body):
		return &bodyError{wholeBody, "is not UTF-8", "convert it to UTF-8, for example with iconv"}
	case text[0] != '{' && d.Fields().ByName("source") != nil:
		return &bodyError{wholeBody, "is not a JSON object", topologyFix}
	case text[0] != '{':
		return &bodyError{wholeBody, "is not a JSON object", "send " + objectOf(d)}
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(body, new(json.RawMessage))); ok {
		return explainSyntax(body, syntax)
	}
	return cmp.Or(explainObject("", text, d, 0), &bodyError{wholeBody, "does not fit this call", "compare it with /openapi.json"})
}

func explainSyntax(body []byte, syntax *json.SyntaxError) *bodyError {
	before := body[:max(0, syntax.Offset-1)]
	line, column := 1+bytes.Count(before, []byte("\n")), 1+utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
	return &bodyError{
		wholeBody, fmt.Sprintf("is not valid JSON at line %d, column %d: %s", line, column, syntax),
		`send one complete object, with keys and strings in double quotes, \n for a line break in a string, no comments, and no comma before } or ]`,
	}
}

// explainObject finds the first fault in the JSON object of a message. It returns nil if
// there is none. path is empty or ends with a dot.
func explainObject(path string, object []byte, d protoreflect.MessageDescriptor, depth int) *bodyError {
	given := map[protoreflect.FullName]string{} // keys, by their field or their oneof
	for _, e := range entriesOf(object) {
		f := fieldFor(d, e.key)
		if f == nil {
			return unknownKey(path, e.key, d)
		}
		group := f.FullName()
		if oneof := f.ContainingOneof(); oneof != nil && string(e.value) != "null" {
			group = oneof.FullName()
		}
		if earlier, twice := given[group]; twice {
			return &bodyError{path + e.key, "is given, and " + path + earlier + " was given before", "remove one of the two"}
		}
		given[group] = e.key
		if !accepts(f, "%s", e.value) {
			return explainField(path+e.key, e.value, f, depth)
		}
	}
	return nil
}

func unknownKey(path, key string, d protoreflect.MessageDescriptor) *bodyError {
	fix := "remove it"
	if near, ok := spelling.Nearest(readable.Clip(key, 100), keysOf(d)); ok {
		fix = fmt.Sprintf("write %q", near)
	} else if d.Fields().Len() > 0 {
		fix += ", or use " + english.Or(keysOf(d))
	}
	return &bodyError{english.Quote(path + key), "is not a known key", fix}
}

// explainField explains a value that field f does not accept.
func explainField(place string, value []byte, f protoreflect.FieldDescriptor, depth int) *bodyError {
	switch {
	case f.IsList():
		var items []json.RawMessage
		if json.Unmarshal(value, &items) != nil {
			return &bodyError{place, "is " + shown(value) + ", not a list", "write [" + shown(value) + "]"}
		}
		for i, item := range items {
			if !accepts(f, "[%s]", item) {
				return explainValue(fmt.Sprintf("%s[%d]", place, i), item, f, depth)
			}
		}
		return nil
	case f.IsMap():
		if value[0] != '{' {
			return &bodyError{place, "is " + shown(value) + ", not an object", `write {"key": value}`}
		}
		given := map[string]bool{}
		for _, e := range entriesOf(value) {
			at := place + "[" + english.Quote(e.key) + "]"
			if given[e.key] {
				return &bodyError{at, "is given twice", "remove one of the two"}
			}
			if given[e.key] = true; !accepts(f, `{"0": %s}`, e.value) {
				return explainValue(at, e.value, f.MapValue(), depth)
			}
		}
		return nil
	}
	return explainValue(place, value, f, depth)
}

// explainValue explains a single value that does not have the type of f.
func explainValue(place string, value []byte, f protoreflect.FieldDescriptor, depth int) *bodyError {
	text := string(value)
	_ = json.Unmarshal(value, &text) // if the value is no string, text stays its JSON
	not := func(kind, fix string) *bodyError {
		return &bodyError{place, "is " + shown(value) + ", not " + kind, fix}
	}
	switch f.Kind() {
	case protoreflect.BoolKind:
		return not("a boolean", "write true or false, without quotes")
	case protoreflect.StringKind:
		return not("a valid string", "write one text in double quotes")
	case protoreflect.BytesKind:
		return not("base64", topologyFix)
	case protoreflect.EnumKind:
		return not("a known name", enumFix(text, f.Enum()))
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return not("a number", "write a number such as 1.5")
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind, protoreflect.Fixed64Kind:
		return not("a whole number in the range of this key", "write a number such as 3, without a sign, a fraction or a unit")
	case protoreflect.MessageKind:
	default:
		return not("a whole number in the range of this key", "write a number such as 3, without a fraction or a unit")
	}
	switch name := f.Message().FullName(); {
	case name == "google.protobuf.Duration":
		return not("a duration in seconds", "write "+inSeconds(text))
	case name == "google.protobuf.Timestamp":
		return not("a time in RFC 3339", `write date, time and zone, such as "2030-01-31T12:00:00Z"`)
	case value[0] != '{':
		return not("an object", "write "+objectOf(f.Message()))
	case depth == deepest:
		return nil
	}
	return explainObject(place+".", value, f.Message(), depth+1)
}

// inSeconds returns the JSON of the duration that a caller probably meant.
func inSeconds(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		d, err = time.ParseDuration(text + "s")
	}
	if err != nil || d.Abs() > duration.Max {
		return `seconds with the unit s, such as "600s"`
	}
	return `"` + strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + `s"`
}

// enumFix names the value that a caller meant, or all values. Answers have short words
// such as "up", but requests need the whole name.
func enumFix(text string, d protoreflect.EnumDescriptor) string {
	var names []string
	for i := 1; i < d.Values().Len(); i++ { // the first one means "not set"
		value := d.Values().Get(i)
		name := string(value.Name())
		if strings.EqualFold(text, name) || strings.EqualFold(text, enum.WordOf(d, value.Number())) {
			return "write " + strconv.Quote(name)
		}
		names = append(names, strconv.Quote(name))
	}
	return "write " + english.Or(names)
}

// accepts reports whether protojson accepts a value for field f. frame is the JSON around
// the value, as a format.
func accepts(f protoreflect.FieldDescriptor, frame string, value []byte) bool {
	object := fmt.Appendf(nil, "{%q: "+frame+"}", f.Name(), value)
	return protojson.Unmarshal(object, dynamicpb.NewMessage(f.ContainingMessage())) == nil
}

type entry struct {
	key   string
	value json.RawMessage
}

// entriesOf returns the entries of a valid JSON object in their order, with repeated keys.
func entriesOf(object []byte) (entries []entry) {
	d := json.NewDecoder(bytes.NewReader(object))
	for _, err := d.Token(); err == nil && d.More(); {
		var e entry
		key, _ := d.Token() // after an error, Decode fails too
		if e.key, _ = key.(string); d.Decode(&e.value) != nil {
			break
		}
		entries = append(entries, e)
	}
	return entries
}

// fieldFor returns the field that a key names, or nil.
func fieldFor(d protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	return cmp.Or(d.Fields().ByJSONName(key), d.Fields().ByTextName(key))
}

func keysOf(d protoreflect.MessageDescriptor) (keys []string) {
	for i := range d.Fields().Len() {
		keys = append(keys, string(d.Fields().Get(i).Name()))
	}
	return keys
}

func objectOf(d protoreflect.MessageDescriptor) string {
	if d.Fields().Len() == 0 {
		return "{}"
	}
	return "an object such as {}, whose keys may be " + english.And(keysOf(d))
}

// shown returns the beginning of a value, for an error message.
func shown(value []byte) string {
	const most = 40
	if len(value) > most {
		return readable.Line(string(value), most) + "…"
	}
	return readable.Line(string(value), most)
}
