package jsonform

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/duration"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// ErrUnprintable means that a value has no JSON form.
var ErrUnprintable = errors.New("value has no JSON form")

// object is a message or a map, in the order of its output. A tree is made of
// object, []any, string, bool, number and nil.
type object []field

type field struct {
	key   string
	value any
}

// number is the text of a number.
type number string

// tree converts a message to a tree.
func tree(m protoreflect.Message) (any, error) {
	if !m.IsValid() {
		return nil, nil
	}
	fields := m.Descriptor().Fields()
	switch m := m.Interface().(type) { // these are written as a single value
	case *durationpb.Duration:
		return durationText(m)
	case *timestamppb.Timestamp:
		return timeText(m)
	case *v1.Percent:
		return fmt.Sprintf("%d%%", m.GetValue()), nil
	case *v1.LabelValues:
		return fieldTree(m.ProtoReflect(), fields.ByName("values"))
	}
	out := make(object, 0, fields.Len())
	for i := range fields.Len() {
		fd := fields.Get(i)
		v, err := fieldTree(m, fd)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", fd.Name(), err)
		}
		out = append(out, field{string(fd.Name()), v})
	}
	return out, nil
}

func fieldTree(m protoreflect.Message, fd protoreflect.FieldDescriptor) (any, error) {
	switch {
	case fd.IsMap():
		return mapTree(m.Get(fd).Map(), fd.MapValue())
	case fd.IsList():
		list := m.Get(fd).List()
		out := make([]any, list.Len())
		for i := range out {
			v, err := valueTree(list.Get(i), fd)
			if err != nil {
				return nil, fmt.Errorf("[%d]: %w", i, err)
			}
			out[i] = v
		}
		return out, nil
	case fd.HasPresence() && !m.Has(fd):
		return nil, nil
	}
	return valueTree(m.Get(fd), fd)
}

func mapTree(m protoreflect.Map, value protoreflect.FieldDescriptor) (any, error) {
	keys := make([]protoreflect.MapKey, 0, m.Len())
	for k := range m.Range {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b protoreflect.MapKey) int { return strings.Compare(a.String(), b.String()) })
	out := make(object, 0, len(keys))
	for _, k := range keys {
		v, err := valueTree(m.Get(k), value)
		if err != nil {
			return nil, fmt.Errorf("[%s]: %w", k, err)
		}
		if !utf8.ValidString(k.String()) {
			return nil, fmt.Errorf("[%q]: %w: key is not UTF-8", k.String(), ErrUnprintable)
		}
		out = append(out, field{k.String(), v})
	}
	return out, nil
}

func valueTree(v protoreflect.Value, fd protoreflect.FieldDescriptor) (any, error) {
	switch fd.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return tree(v.Message())
	case protoreflect.EnumKind:
		return enum.WordOf(fd.Enum(), v.Enum()), nil
	case protoreflect.BoolKind:
		return v.Bool(), nil
	case protoreflect.StringKind:
		if !utf8.ValidString(v.String()) {
			return nil, fmt.Errorf("%w: string %q is not UTF-8", ErrUnprintable, v.String())
		}
		return v.String(), nil
	case protoreflect.BytesKind:
		return bytesText(v.Bytes()), nil
	case protoreflect.FloatKind:
		return floatNumber(v.Float(), 32)
	case protoreflect.DoubleKind:
		return floatNumber(v.Float(), 64)
	}
	return number(v.String()), nil
}

func bytesText(b []byte) string {
	if utf8.Valid(b) {
		return string(b)
	}
	return "base64:" + base64.StdEncoding.EncodeToString(b)
}

func floatNumber(f float64, bits int) (any, error) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, fmt.Errorf("%w: %v is not a number of JSON", ErrUnprintable, f)
	}
	format := byte('f')
	if a := math.Abs(f); a != 0 && (a < 1e-6 || a >= 1e21) {
		format = 'e'
	}
	return number(strconv.FormatFloat(f, format, -1, bits)), nil
}

// durationText writes a duration as in a topology file: 10s, 10m, 1h30m, 1s500ms.
func durationText(d *durationpb.Duration) (any, error) {
	if err := d.CheckValid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnprintable, err)
	}
	t := d.AsDuration()
	if t == math.MaxInt64 || t == math.MinInt64 {
		return nil, fmt.Errorf("%w: duration of %d s is too long", ErrUnprintable, d.GetSeconds())
	}
	return duration.Text(t), nil
}

func timeText(t *timestamppb.Timestamp) (any, error) {
	if err := t.CheckValid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnprintable, err)
	}
	return t.AsTime().UTC().Format(time.RFC3339Nano), nil
}
