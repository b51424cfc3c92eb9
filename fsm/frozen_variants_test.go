//go:build freeze

package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/integration/rig/frozen"
	storev1 "roster/proto/roster/store/v1"
)

// A variant is a command with one field changed. Variants find the limit of each length,
// count and number by bisection, and have the values on both sides of it.

var oddTexts = []string{"", "Z", " z", "z ", "z z", "zé", "z\n", "z/z", "-z", "z-", "z_z", "z.z", "7", "z,z", "z=z", "z:z", "z[1-2]", "imap", "zone", "local", "node-2"}

// variantsOf returns the variants of a step. Each field is varied in the first command that
// can have it, and again in the first one that has it. varied records which were done.
func variantsOf(r replayer, before []byte, step frozen.Step, varied map[string]bool) (variants []frozen.Step) {
	envelopes, err := decodeEntry(step.Entry)
	if err != nil {
		r.t.Fatal(err)
	}
	var visit func(path []protoreflect.FieldDescriptor, m protoreflect.Message)
	visit = func(path []protoreflect.FieldDescriptor, m protoreflect.Message) {
		for i := range m.Descriptor().Fields().Len() {
			f := m.Descriptor().Fields().Get(i)
			v := variator{replayer: r, before: before, step: step, envelope: envelopes[0], path: append(slices.Clone(path), f)}
			otherCommand := m.Descriptor().Name() == "Command" && !m.Has(f)
			if otherCommand || strings.HasSuffix(string(f.Name()), "schema") || slices.Contains(path, f) {
				continue
			}
			key := fmt.Sprint(commandName(envelopes[0]), v.name(), m.Has(f))
			if !varied[key] && (len(path) > 1 || f.Name() == "caller" || f.Name() == "time") {
				varied[key] = true
				v.vary(f)
				variants = append(variants, v.kept...)
			}
			if f.Message() != nil && !f.IsMap() && f.Message().ParentFile().Package() != "google.protobuf" {
				visit(v.path, inner(proto.Clone(m.Interface()).ProtoReflect(), f))
			}
		}
	}
	visit(nil, envelopes[0].ProtoReflect())
	return variants
}

// inner returns the message in a field, or the first one of a list. It creates a missing one.
func inner(m protoreflect.Message, f protoreflect.FieldDescriptor) protoreflect.Message {
	if !f.IsList() {
		return m.Mutable(f).Message()
	}
	if list := m.Mutable(f).List(); list.Len() > 0 {
		return list.Get(0).Message()
	}
	return m.Mutable(f).List().AppendMutable().Message()
}

// variator makes the variants of one field.
type variator struct {
	replayer
	before   []byte
	step     frozen.Step
	envelope *storev1.Envelope
	path     []protoreflect.FieldDescriptor
	kept     []frozen.Step
}

func (v *variator) name() (name string) {
	for _, f := range v.path {
		name += "." + string(f.Name())
	}
	return name
}

// with applies the command after edit has changed the message that has the field.
func (v *variator) with(what any, edit func(protoreflect.Message)) frozen.Step {
	envelope := proto.CloneOf(v.envelope)
	m := envelope.ProtoReflect()
	for _, f := range v.path[:len(v.path)-1] {
		m = inner(m, f)
	}
	edit(m)
	entry, err := EncodeEntry([]*storev1.Envelope{envelope})
	if err != nil {
		v.t.Fatal(err)
	}
	return frozen.Step{Index: v.step.Index, Entry: entry, Change: fmt.Sprintf("with %s: %v", v.name(), what), Outcome: v.try(v.before, v.step.Index, entry)}
}

// scale keeps the variants for 0, 1 and most, and for both sides of each n at which the
// verdict changes.
func (v *variator) scale(most int64, edit func(m protoreflect.Message, n int64)) {
	at := func(n int64) frozen.Step { return v.with(n, func(m protoreflect.Message) { edit(m, n) }) }
	keep := []int64{0, 1, most}
	for low := int64(0); low < most; low = min(most, 2*low+1) {
		from, to, verdict := low, min(most, 2*low+1), at(low).Outcome.Verdict
		if at(to).Outcome.Verdict == verdict {
			continue
		}
		for from+1 < to {
			if middle := from + (to-from)/2; at(middle).Outcome.Verdict == verdict {
				from = middle
			} else {
				to = middle
			}
		}
		keep = append(keep, from, to)
	}
	slices.Sort(keep)
	for _, n := range slices.Compact(keep) {
		v.kept = append(v.kept, at(n))
	}
}

func (v *variator) vary(f protoreflect.FieldDescriptor) {
	v.kept = append(v.kept, v.with("cleared", func(m protoreflect.Message) { m.Clear(f) }))
	switch {
	case f.IsMap():
		put := func(m protoreflect.Message, key, text string) {
			entries, value := m.Mutable(f).Map(), protoreflect.ValueOfString(text)
			if f.MapValue().Kind() == protoreflect.BoolKind {
				value = protoreflect.ValueOfBool(text != "")
			}
			if f.MapValue().Message() != nil {
				value = entries.NewValue()
				value.Message().Mutable(f.MapValue().Message().Fields().Get(0)).List().Append(protoreflect.ValueOfString(text))
			}
			entries.Set(protoreflect.ValueOfString(key).MapKey(), value)
		}
		v.varyText(func(m protoreflect.Message, text string) { put(m, text, "z") })
		v.varyText(func(m protoreflect.Message, text string) { put(m, "z", text) })
		v.scale(300, func(m protoreflect.Message, n int64) {
			for i := range n {
				put(m, fmt.Sprint("z", i), "z")
			}
		})
	case f.IsList():
		v.varyList(f)
	default:
		v.varyValue(f, func(m protoreflect.Message, value protoreflect.Value) { m.Set(f, value) })
	}
}

func (v *variator) varyList(f protoreflect.FieldDescriptor) {
	// grow adds n copies of the first element. If distinct is true, each has its own name.
	grow := func(m protoreflect.Message, n int64, distinct bool) {
		for i := range n {
			list, name := m.Mutable(f).List(), protoreflect.ValueOfString(fmt.Sprint("z", i))
			switch {
			case f.Message() != nil:
				copied := proto.Clone(inner(m, f).Interface()).ProtoReflect()
				if first := f.Message().Fields().Get(0); distinct && first.Kind() == protoreflect.StringKind && !first.IsList() {
					copied.Set(first, name)
				}
				list.Append(protoreflect.ValueOfMessage(copied))
			case !distinct && list.Len() > 0:
				list.Append(list.Get(0))
			case f.Kind() == protoreflect.Uint32Kind:
				list.Append(protoreflect.ValueOfUint32(uint32(i)))
			default:
				list.Append(name)
			}
		}
	}
	v.kept = append(v.kept, v.with("twice", func(m protoreflect.Message) { grow(m, 1, false) }))
	v.scale(300, func(m protoreflect.Message, n int64) { grow(m, n, true) })
	if f.Message() == nil {
		v.varyValue(f, func(m protoreflect.Message, value protoreflect.Value) { m.Mutable(f).List().Append(value) })
	}
}

func (v *variator) varyText(set func(protoreflect.Message, string)) {
	for _, text := range oddTexts {
		v.kept = append(v.kept, v.with(text, func(m protoreflect.Message) { set(m, text) }))
	}
	v.scale(5000, func(m protoreflect.Message, n int64) { set(m, strings.Repeat("z", int(n))) })
}

func (v *variator) varyValue(f protoreflect.FieldDescriptor, set func(protoreflect.Message, protoreflect.Value)) {
	scale := func(most int64, value func(int64) any) {
		v.scale(most, func(m protoreflect.Message, n int64) { set(m, protoreflect.ValueOf(value(n))) })
	}
	const longest = int64(1000 * 24 * time.Hour / time.Millisecond)
	switch kind := f.Kind(); {
	case kind == protoreflect.StringKind:
		v.varyText(func(m protoreflect.Message, text string) { set(m, protoreflect.ValueOfString(text)) })
	case kind == protoreflect.BytesKind:
		scale(40_000, func(n int64) any { return make([]byte, n) })
	case kind == protoreflect.BoolKind:
		scale(1, func(n int64) any { return n == 1 })
	case kind == protoreflect.Uint32Kind:
		scale(1<<32-1, func(n int64) any { return uint32(n) })
	case kind == protoreflect.Int32Kind:
		scale(1<<31-1, func(n int64) any { return int32(n) })
		scale(1<<31-1, func(n int64) any { return int32(-n) })
	case kind == protoreflect.Uint64Kind:
		scale(1<<61, func(n int64) any { return uint64(n) })
	case kind == protoreflect.Int64Kind:
		scale(1<<61, func(n int64) any { return n })
	case kind == protoreflect.DoubleKind:
		scale(1<<61, func(n int64) any { return float64(n) / 1000 })
		scale(1, func(n int64) any { return float64(-n) })
	case kind == protoreflect.EnumKind:
		// 99 is unknown to later versions too.
		for _, n := range append(enumNumbers(f.Enum()), 99) {
			v.kept = append(v.kept, v.with(n, func(m protoreflect.Message) { set(m, protoreflect.ValueOfEnum(n)) }))
		}
	case kind == protoreflect.MessageKind && f.Message().Name() == "Duration":
		scale(longest, func(n int64) any { return durationpb.New(time.Duration(n) * time.Millisecond).ProtoReflect() })
		scale(1, func(n int64) any { return durationpb.New(time.Duration(-n) * time.Second).ProtoReflect() })
	case kind == protoreflect.MessageKind && f.Message().Name() == "Timestamp":
		scale(longest, func(n int64) any {
			return timestamppb.New(v.envelope.GetTime().AsTime().Add(time.Duration(n) * time.Millisecond)).ProtoReflect()
		})
	}
}

func enumNumbers(e protoreflect.EnumDescriptor) (numbers []protoreflect.EnumNumber) {
	for i := range e.Values().Len() {
		numbers = append(numbers, e.Values().Get(i).Number())
	}
	return numbers
}
