package jsonform

import (
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// form has all rules for one kind of value that is not printed as an object.
type form interface {
	// print converts a value to a tree.
	print(v protoreflect.Value) (any, error)
	// read converts the JSON that print gives to a value that encoding/json writes as
	// protobuf's JSON. It only gets JSON that protobuf has refused.
	read(printed []byte) (converted any, ok bool)
	// expected says what a refused value should have been, and what to write instead.
	expected(text string) (kind, fix string)
	// schema describes the output of print in JSON Schema.
	schema() map[string]any
}

// formOf returns the form of one value of a field. It is nil for a message that is
// printed as an object.
func formOf(fd protoreflect.FieldDescriptor) form {
	switch fd.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return messageForms[fd.Message().FullName()]
	case protoreflect.EnumKind:
		return enumForm{fd.Enum()}
	case protoreflect.BoolKind:
		return boolForm{}
	case protoreflect.StringKind:
		return stringForm{}
	case protoreflect.BytesKind:
		return bytesForm{}
	case protoreflect.FloatKind:
		return floatForm{bits: 32}
	case protoreflect.DoubleKind:
		return floatForm{bits: 64}
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return integerForm{bits: 32, signed: true}
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return integerForm{bits: 32}
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return integerForm{bits: 64}
	}
	return integerForm{bits: 64, signed: true}
}

// ValueSchema returns the JSON Schema of one value of a field, as Marshal prints it. For a list,
// that is one item. For a map, pass its MapValue. The result is nil for a message that is printed
// as an object of its fields. The caller may change the result.
func ValueSchema(fd protoreflect.FieldDescriptor) map[string]any {
	if f := formOf(fd); f != nil {
		return f.schema()
	}
	return nil
}

// asInProtobuf is a part of each form whose output is also valid in protobuf's JSON.
type asInProtobuf struct{}

func (asInProtobuf) read([]byte) (any, bool) { return nil, false }

// stringIn returns the text of a JSON string. Unlike encoding/json, it refuses an escape that is
// half of a character, instead of replacing it.
func stringIn(value []byte) (text string, ok bool) {
	var s wrapperspb.StringValue
	err := protojson.Unmarshal(value, &s)
	return s.GetValue(), err == nil
}
