package jsonform

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Marshal writes a message as JSON, indented by two spaces, without a line end.
func Marshal(m proto.Message) ([]byte, error) { return marshal(m, jsontext.WithIndent("  ")) }

// MarshalCompact writes a message as JSON on one line, without a line end. Streams use
// it to write one message per line.
func MarshalCompact(m proto.Message) ([]byte, error) { return marshal(m, jsontext.Multiline(false)) }

func marshal(m proto.Message, layout jsontext.Options) ([]byte, error) {
	t, err := treeOf(m)
	if err != nil {
		return nil, err
	}
	// Some readers of lines take U+2028 for a line end, so it is escaped.
	return json.Marshal(t, layout, jsontext.EscapeForJS(true))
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

// MarshalJSONTo writes the fields in their order, which a map would lose.
func (o object) MarshalJSONTo(e *jsontext.Encoder) error {
	if err := e.WriteToken(jsontext.BeginObject); err != nil {
		return err
	}
	for _, f := range o {
		if err := e.WriteToken(jsontext.String(f.key)); err != nil {
			return err
		}
		if err := json.MarshalEncode(e, f.value); err != nil {
			return err
		}
	}
	return e.WriteToken(jsontext.EndObject)
}

// MarshalJSONTo writes a number without quotes.
func (n number) MarshalJSONTo(e *jsontext.Encoder) error { return e.WriteValue(jsontext.Value(n)) }
