package reasons

import (
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	v1 "roster/proto/roster/v1"
)

// Filled returns the message with the text of every reason in it. It does not
// change the message, because it may be part of the state. It copies only the
// parts that have reasons and shares the others.
func Filled[M proto.Message](message M) M {
	return fillWith(message, filler{cache: map[string]*v1.Reason{}})
}

func fillWith[M proto.Message](message M, f filler) M {
	if filled, changed := f.fill(message.ProtoReflect()); changed {
		return filled.Interface().(M)
	}
	return message
}

// filler fills in the texts of one message.
type filler struct {
	// cache has the reasons that have their text, by key. Thousands of nodes may have the same few reasons.
	cache map[string]*v1.Reason
	// stale leaves out destructive advice.
	stale bool
	// inFix is true below a field with the name `fix`.
	inFix bool
}

func (f filler) reason(r *v1.Reason) *v1.Reason {
	if r.GetText() != "" || r.GetCode() == "" {
		return r
	}
	key := Key(r)
	if f.cache[key] == nil {
		filled := &v1.Reason{Code: r.GetCode(), Args: r.GetArgs()}
		for _, detail := range r.GetDetails() {
			filled.Details = append(filled.Details, f.reason(detail))
		}
		filled.Text = Text(filled)
		f.cache[key] = filled
	}
	return f.cache[key]
}

// fill returns false if there was nothing to fill in.
func (f filler) fill(m protoreflect.Message) (protoreflect.Message, bool) {
	if r, ok := m.Interface().(*v1.Reason); ok {
		filled := f.reason(r)
		if f.stale {
			filled = withoutDestructiveAdvice(filled, f.inFix)
		}
		return filled.ProtoReflect(), filled != r
	}
	if e, ok := m.Interface().(*v1.Event); ok && e.GetMessage().GetText() == "" {
		filled := proto.CloneOf(e)
		filled.Message, filled.Reason = Filled(Event(e)), Filled(e.GetReason())
		filled.Incident = Filled(e.GetIncident())
		return filled.ProtoReflect(), true
	}
	result := m
	set := func(field protoreflect.FieldDescriptor, value protoreflect.Value) {
		if result == m {
			result = shallow(m)
		}
		result.Set(field, value)
	}
	for _, field := range fieldsWithReasons(m.Descriptor()) {
		f.inFix = field.Name() == "fix"
		switch {
		case !m.Has(field):
		case field.IsList():
			if list, changed := f.list(result, field, m.Get(field).List()); changed {
				set(field, list)
			}
		default:
			if filled, changed := f.fill(m.Get(field).Message()); changed {
				set(field, protoreflect.ValueOfMessage(filled))
			}
		}
	}
	return result, result != m
}

func (f filler) list(of protoreflect.Message, field protoreflect.FieldDescriptor, list protoreflect.List) (protoreflect.Value, bool) {
	var result protoreflect.Value
	for i := range list.Len() {
		filled, changed := f.fill(list.Get(i).Message())
		if changed && !result.IsValid() {
			result = of.NewField(field)
			for before := range i {
				result.List().Append(list.Get(before))
			}
		}
		if result.IsValid() {
			result.List().Append(protoreflect.ValueOfMessage(filled))
		}
	}
	return result, result.IsValid()
}

// shallow returns a copy of a message that shares the values of its fields.
func shallow(m protoreflect.Message) protoreflect.Message {
	result := m.New()
	for field, value := range m.Range {
		result.Set(field, value)
	}
	result.SetUnknown(m.GetUnknown())
	return result
}

// known caches which fields of each message type can contain a reason. So large
// answers without reasons need no search.
var known sync.Map // maps protoreflect.FullName to []protoreflect.FieldDescriptor

func fieldsWithReasons(message protoreflect.MessageDescriptor) []protoreflect.FieldDescriptor {
	if fields, ok := known.Load(message.FullName()); ok {
		return fields.([]protoreflect.FieldDescriptor)
	}
	var found []protoreflect.FieldDescriptor
	fields := message.Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if !field.IsMap() && field.Message() != nil && hasReasons(field.Message(), map[protoreflect.FullName]bool{}) {
			found = append(found, field)
		}
	}
	known.Store(message.FullName(), found)
	return found
}

func hasReasons(message protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if message.FullName() == (&v1.Reason{}).ProtoReflect().Descriptor().FullName() {
		return true
	}
	if seen[message.FullName()] {
		return false
	}
	seen[message.FullName()] = true
	fields := message.Fields()
	for i := range fields.Len() {
		if inner := fields.Get(i).Message(); inner != nil && hasReasons(inner, seen) {
			return true
		}
	}
	return false
}
