package jsonform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/proto"
)

// Marshal writes a message as JSON, indented by two spaces, without a line end.
func Marshal(m proto.Message) ([]byte, error) {
	compact, err := MarshalCompact(m)
	if err != nil {
		return nil, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, compact, "", "  ")
	return indented.Bytes(), err
}

// MarshalCompact writes a message as JSON on one line, without a line end. Streams use
// it to write one message per line.
func MarshalCompact(m proto.Message) ([]byte, error) {
	t, err := treeOf(m)
	if err != nil {
		return nil, err
	}
	return appendJSON(nil, t), nil
}

func treeOf(m proto.Message) (any, error) {
	if m == nil {
		return nil, nil
	}
	r := m.ProtoReflect()
	t, err := tree(r)
	if err != nil {
		return nil, fmt.Errorf("print %s: %w", r.Descriptor().Name(), err)
	}
	return t, nil
}

// appendJSON writes a tree on one line.
func appendJSON(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, "null"...)
	case bool:
		return strconv.AppendBool(b, v)
	case number:
		return append(b, v...)
	case string:
		return appendString(b, v)
	case []any:
		return appendGroup(b, '[', ']', v, appendJSON)
	case object:
		return appendGroup(b, '{', '}', v, appendField)
	}
	panic(fmt.Sprintf("jsonform: %T in a tree", v))
}

func appendField(b []byte, f field) []byte {
	return appendJSON(append(appendString(b, f.key), ':'), f.value)
}

func appendGroup[T any](b []byte, opening, closing byte, items []T, appendItem func([]byte, T) []byte) []byte {
	b = append(b, opening)
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, item)
	}
	return append(b, closing)
}

// appendString writes a string in quotes. It does not escape <, > and &, since the
// output is not HTML.
func appendString(b []byte, s string) []byte {
	var buf bytes.Buffer
	e := json.NewEncoder(&buf)
	e.SetEscapeHTML(false)
	if err := e.Encode(s); err != nil {
		panic(fmt.Sprintf("jsonform: encode a string: %v", err))
	}
	return append(b, bytes.TrimSuffix(buf.Bytes(), []byte("\n"))...)
}
