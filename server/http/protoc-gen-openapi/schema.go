package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/client/jsonform"
	"roster/proto/enum"
)

const schemaPrefix = "#/components/schemas/"

// nameOf returns the name of a schema. It must not change, since generators name
// their types by it.
func nameOf(d protoreflect.Descriptor) string {
	if d.FullName() == "roster.v1.Status" {
		return "rosterV1Status"
	}
	return strings.ReplaceAll(strings.TrimPrefix(string(d.FullName()), "roster."), ".", "")
}

func referenceTo(d protoreflect.Descriptor) object {
	return object{"$ref": schemaPrefix + nameOf(d)}
}

// schemas adds messages and enums to the named schemas, with all that they refer to. It keeps
// those that exist.
//
// No schema forbids other keys. Later versions add keys, and a generated client must ignore them.
type schemas struct {
	named object
	// allKeysRequired is true for answers, which always have every key.
	allKeysRequired bool
}

func (s schemas) addMessage(m *protogen.Message) {
	if s.named[nameOf(m.Desc)] != nil {
		return
	}
	schema := object{"type": "object", "description": textOf(m.Comments)}
	s.named[nameOf(m.Desc)] = schema // before its fields, since a message may contain itself
	var fields properties
	var keys []protoreflect.Name
	for _, field := range m.Fields {
		fields = append(fields, property{field.Desc.Name(), s.ofField(field)})
		keys = append(keys, field.Desc.Name())
	}
	schema["properties"] = fields
	if s.allKeysRequired && len(keys) > 0 {
		schema["required"] = keys
	}
}

func (s schemas) addEnum(e *protogen.Enum, schema object) {
	var meanings []string
	for _, value := range e.Values {
		if text := textOf(value.Comments); text != "" {
			meanings = append(meanings, fmt.Sprintf("- `%s`: %s", enum.WordOf(e.Desc, value.Desc.Number()), text))
		}
	}
	schema["description"] = joinParagraphs(textOf(e.Comments), strings.Join(meanings, "\n"))
	s.named[nameOf(e.Desc)] = schema
}

func (s schemas) ofField(field *protogen.Field) object {
	var schema object
	switch {
	case field.Desc.IsMap():
		schema = object{"type": "object", "additionalProperties": s.ofValue(field.Message.Fields[1])}
	case field.Desc.IsList():
		schema = object{"type": "array", "items": s.ofValue(field)}
	case field.Desc.HasPresence():
		schema = orNull(s.ofValue(field))
	default:
		schema = s.ofValue(field)
	}
	aboutForm, _ := schema["description"].(string)
	if text := joinParagraphs(textOf(field.Comments), aboutOneof(field), aboutForm); text != "" {
		schema["description"] = text
	}
	return schema
}

// ofValue returns the schema of one value of a field.
func (s schemas) ofValue(field *protogen.Field) object {
	schema := jsonform.ValueSchema(field.Desc)
	switch {
	case schema == nil:
		s.addMessage(field.Message)
		return referenceTo(field.Message.Desc)
	case field.Enum != nil:
		s.addEnum(field.Enum, schema)
		return referenceTo(field.Enum.Desc)
	}
	return schema
}

func orNull(schema object) object {
	if schema["$ref"] != nil {
		return object{"anyOf": []object{schema, {"type": "null"}}}
	}
	schema["type"] = []any{schema["type"], "null"}
	return schema
}

// aboutOneof says in words which keys exclude each other. As a schema, that would make
// generators build a union type of the whole message.
func aboutOneof(field *protogen.Field) string {
	if field.Oneof == nil || field.Oneof.Desc.IsSynthetic() {
		return ""
	}
	var keys []string
	for _, member := range field.Oneof.Fields {
		keys = append(keys, fmt.Sprintf("`%s`", member.Desc.Name()))
	}
	return "At most one of these is not null: " + strings.Join(keys, ", ") + "."
}

// properties are written as an object, in the order of the proto file.
type properties []property

type property struct {
	key    protoreflect.Name
	schema object
}

// MarshalJSON implements json.Marshaler.
func (all properties) MarshalJSON() ([]byte, error) {
	var entries []string
	for _, p := range all {
		schema, err := json.Marshal(p.schema)
		if err != nil {
			return nil, err
		}
		entries = append(entries, fmt.Sprintf("%q: %s", p.key, schema))
	}
	return []byte("{" + strings.Join(entries, ",") + "}"), nil
}
