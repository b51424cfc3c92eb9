// Package canonical encodes protobuf messages for hashing. Equal messages have equal
// bytes in every build, and different messages have different bytes.
//
// Protobuf's own encoding is not stable between builds, so hashes of it would differ
// between members. Here, each field that is set is written as its number and its value,
// in order of the numbers, followed by 0. Numbers take eight bytes. Texts and lists
// begin with their length. Maps are sorted by key. Nothing decodes these bytes. Begin
// reading at [Append]. The package is frozen: a change of its results needs a schema.
package canonical

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"
)

func appendUint(b []byte, n uint64) []byte { return binary.BigEndian.AppendUint64(b, n) }

func appendText(b []byte, s string) []byte { return append(appendUint(b, uint64(len(s))), s...) }

// Append appends the encoding of a message to b.
func Append(b []byte, m protoreflect.Message) []byte {
	fields := fieldsByNumber(m.Descriptor())
	// A command is one of many, and asking for each takes long.
	if oneofs := m.Descriptor().Oneofs(); oneofs.Len() == 1 && oneofs.Get(0).Fields().Len() == len(fields) {
		if set := m.WhichOneof(oneofs.Get(0)); set != nil {
			fields = []protoreflect.FieldDescriptor{set}
		}
	}
	for _, field := range fields {
		if !m.Has(field) {
			continue
		}
		b = appendUint(b, uint64(field.Number()))
		value := m.Get(field)
		switch {
		case field.IsMap():
			b = appendMap(b, field, value.Map())
		case field.IsList():
			list := value.List()
			b = appendUint(b, uint64(list.Len()))
			for i := range list.Len() {
				b = appendValue(b, field.Kind(), list.Get(i))
			}
		default:
			b = appendValue(b, field.Kind(), value)
		}
	}
	return appendUint(b, 0)
}

func appendMap(b []byte, field protoreflect.FieldDescriptor, m protoreflect.Map) []byte {
	type entry struct{ key, value []byte }
	entries := make([]entry, 0, m.Len())
	m.Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
		entries = append(entries, entry{
			key:   appendValue(nil, field.MapKey().Kind(), k.Value()),
			value: appendValue(nil, field.MapValue().Kind(), v),
		})
		return true
	})
	slices.SortFunc(entries, func(x, y entry) int { return slices.Compare(x.key, y.key) })
	b = appendUint(b, uint64(len(entries)))
	for _, e := range entries {
		b = append(append(b, e.key...), e.value...)
	}
	return b
}

func appendValue(b []byte, kind protoreflect.Kind, v protoreflect.Value) []byte {
	switch kind {
	case protoreflect.BoolKind:
		if v.Bool() {
			return append(b, 1)
		}
		return append(b, 0)
	case protoreflect.EnumKind:
		return appendUint(b, uint64(int64(v.Enum())))
	case protoreflect.StringKind:
		return appendText(b, v.String())
	case protoreflect.BytesKind:
		return append(appendUint(b, uint64(len(v.Bytes()))), v.Bytes()...)
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return Append(b, v.Message())
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return appendUint(b, math.Float64bits(v.Float()))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return appendUint(b, v.Uint())
	default:
		return appendUint(b, uint64(v.Int()))
	}
}

var fieldCache sync.Map // protoreflect.FullName to []protoreflect.FieldDescriptor

func fieldsByNumber(d protoreflect.MessageDescriptor) []protoreflect.FieldDescriptor {
	if cached, ok := fieldCache.Load(d.FullName()); ok {
		return cached.([]protoreflect.FieldDescriptor)
	}
	fields := make([]protoreflect.FieldDescriptor, d.Fields().Len())
	for i := range fields {
		fields[i] = d.Fields().Get(i)
	}
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return cmp.Compare(a.Number(), b.Number()) })
	fieldCache.Store(d.FullName(), fields)
	return fields
}
