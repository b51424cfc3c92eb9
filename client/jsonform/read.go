package jsonform

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"roster/proto/english"
)

// Unmarshal reads the JSON that Marshal prints, protobuf's JSON, or a mix of the two. It refuses
// unknown keys. The error names the wrong value, and says what to write instead.
//
// A value that is valid in protobuf's JSON has its meaning there. That matters only for bytes: a
// text that has only the characters of base64, or begins with "base64:", is read as base64. So
// Unmarshal cannot read back such a text. No valid topology file is one.
func Unmarshal(data []byte, m proto.Message) error {
	refused := protojson.Unmarshal(data, m)
	if refused == nil {
		return nil
	}
	if !json.Valid(data) || !utf8.Valid(data) {
		return &fault{wholeText, "is not valid JSON in UTF-8: " + refused.Error(), "write one complete JSON value"}
	}
	converted, err := convertMessage(place{}, bytes.TrimSpace(data), m.ProtoReflect().Descriptor())
	if err != nil {
		return err
	}
	if err := protojson.Unmarshal(converted, m); err != nil {
		return &fault{wholeText, "does not fit its message: " + err.Error(), "correct or remove that key"}
	}
	return nil
}

// The functions below convert valid JSON to protobuf's JSON. They keep each part that protobuf
// accepts as it is.

// deepest bounds the conversion, which reads a value once for each level above it. Only
// reasons are nested that deeply, and they need no conversion.
const deepest = 16

func convertMessage(at place, value []byte, d protoreflect.MessageDescriptor) ([]byte, error) {
	if f := messageForms[d.FullName()]; f != nil {
		return convertForm(at, value, f)
	}
	if value[0] != '{' {
		return nil, wrongValue(at, value, "an object", "write "+objectOf(d))
	}
	if at.depth == deepest {
		return value, nil
	}
	given := map[protoreflect.FullName]string{} // keys, by their field or their oneof
	return convertEntries(value, func(key string, value []byte) ([]byte, error) {
		fd := cmp.Or(d.Fields().ByJSONName(key), d.Fields().ByTextName(key))
		if fd == nil {
			return nil, unknownKey(at, key, d)
		}
		group := fd.FullName()
		if oneof := fd.ContainingOneof(); oneof != nil && string(value) != "null" {
			group = oneof.FullName()
		}
		if earlier, twice := given[group]; twice {
			return nil, &fault{at.field(key).path, "is given, and " + at.field(earlier).path + " was given before", "remove one of the two"}
		}
		given[group] = key
		return convertField(at.field(key), value, fd)
	})
}

func convertField(at place, value []byte, fd protoreflect.FieldDescriptor) ([]byte, error) {
	switch {
	case protobufAccepts(fd, "%s", value):
		return value, nil
	case fd.IsList():
		return convertList(at, value, fd)
	case fd.IsMap():
		return convertMap(at, value, fd)
	}
	return convertValue(at, value, fd)
}

func convertList(at place, list []byte, fd protoreflect.FieldDescriptor) ([]byte, error) {
	var items []json.RawMessage
	if json.Unmarshal(list, &items) != nil {
		return nil, wrongValue(at, list, "a list", "write ["+shown(list)+"]")
	}
	for i, item := range items {
		if protobufAccepts(fd, "[%s]", item) {
			continue
		}
		converted, err := convertValue(at.item(i), item, fd)
		if err != nil {
			return nil, err
		}
		items[i] = converted
	}
	return json.Marshal(items)
}

func convertMap(at place, object []byte, fd protoreflect.FieldDescriptor) ([]byte, error) {
	if object[0] != '{' {
		return nil, wrongValue(at, object, "an object", `write {"key": value}`)
	}
	given := map[string]bool{}
	return convertEntries(object, func(key string, value []byte) ([]byte, error) {
		if given[key] {
			return nil, &fault{at.item(english.Quote(key)).path, "is given twice", "remove one of the two"}
		}
		given[key] = true
		if protobufAccepts(fd, `{"0": %s}`, value) {
			return value, nil
		}
		return convertValue(at.item(english.Quote(key)), value, fd.MapValue())
	})
}

// convertValue converts a single value that protobuf has refused.
func convertValue(at place, value []byte, fd protoreflect.FieldDescriptor) ([]byte, error) {
	if f := formOf(fd); f != nil {
		return convertForm(at, value, f)
	}
	return convertMessage(at, value, fd.Message())
}

func convertForm(at place, value []byte, f form) ([]byte, error) {
	if converted, ok := f.read(value); ok && string(value) != "null" {
		return json.Marshal(converted)
	}
	text, isString := stringIn(value)
	if !isString {
		text = string(value)
	}
	kind, fix := f.expected(text)
	return nil, wrongValue(at, value, kind, fix)
}

// convertEntries replaces each value of an object, in their order. Keys stay as they were written,
// also repeated ones.
func convertEntries(object []byte, convert func(key string, value []byte) ([]byte, error)) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(object))
	if _, err := d.Token(); err != nil {
		return nil, err
	}
	var out []byte
	copied := 0
	for d.More() {
		token, _ := d.Token() // after an error, Decode fails too
		key, _ := token.(string)
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		converted, err := convert(key, value)
		if err != nil {
			return nil, err
		}
		end := int(d.InputOffset())
		out = append(out, object[copied:end-len(value)]...)
		out = append(out, converted...)
		copied = end
	}
	return append(out, object[copied:]...), nil
}

// protobufAccepts reports whether protojson accepts a value for a field. frame is the JSON around
// the value, as a format.
func protobufAccepts(fd protoreflect.FieldDescriptor, frame string, value []byte) bool {
	object := fmt.Appendf(nil, "{%q: "+frame+"}", fd.Name(), value)
	return protojson.Unmarshal(object, dynamicpb.NewMessage(fd.ContainingMessage())) == nil
}
