package readable

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Message applies Text to every string in a message.
func Message(m proto.Message) { message(m.ProtoReflect()) }

func message(m protoreflect.Message) {
	for f, v := range m.Range {
		switch {
		case f.IsMap():
			entries(f, v.Map())
		case f.IsList():
			for i := range v.List().Len() {
				if changed, ok := value(f, v.List().Get(i)); ok {
					v.List().Set(i, changed)
				}
			}
		default:
			if changed, ok := value(f, v); ok {
				m.Set(f, changed)
			}
		}
	}
}

func entries(f protoreflect.FieldDescriptor, m protoreflect.Map) {
	type entry struct {
		was, is protoreflect.MapKey
		value   protoreflect.Value
	}
	var changed []entry
	for k, v := range m.Range {
		v, other := value(f.MapValue(), v)
		key, renamed := value(f.MapKey(), k.Value())
		if other || renamed {
			changed = append(changed, entry{k, key.MapKey(), v})
		}
	}
	for _, e := range changed {
		m.Clear(e.was)
		m.Set(e.is, e.value)
	}
}

// value cleans one value, and reports whether that changed it.
func value(f protoreflect.FieldDescriptor, v protoreflect.Value) (clean protoreflect.Value, changed bool) {
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		message(v.Message())
	case protoreflect.StringKind:
		if text := Text(v.String()); text != v.String() {
			return protoreflect.ValueOfString(text), true
		}
	}
	return v, false
}
