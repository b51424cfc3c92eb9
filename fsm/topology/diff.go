package topology

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Diff returns the differences between two topologies, in the order of the
// schema. nil means a topology that does not exist. Pools and services are
// compared by name. A pool or service that exists only on one side is one
// difference. The result is empty only if the topologies are equal.
func Diff(before, after *v1.Topology) []*v1.TopologyChange {
	before = cmp.Or(before, &v1.Topology{})
	after = cmp.Or(after, &v1.Topology{})
	var d differences
	d.message("", before.ProtoReflect(), after.ProtoReflect())
	return d
}

// DiffRevisions is like Diff for two topologies with their files. onlyText reports that only the
// files differ, for example in a comment. Applying such a file makes a revision too.
func DiffRevisions(before, after *v1.TopologyRevision) (changes []*v1.TopologyChange, onlyText bool) {
	changes = Diff(before.GetTopology(), after.GetTopology())
	return changes, len(changes) == 0 && !bytes.Equal(Text(before.GetSource()), Text(after.GetSource()))
}

type differences []*v1.TopologyChange

func (d *differences) add(at, before, after string) {
	if before != after {
		*d = append(*d, &v1.TopologyChange{Path: at, Before: before, After: after})
	}
}

func (d *differences) message(at string, before, after protoreflect.Message) {
	fields := before.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		path := below(at, string(field.Name()))
		x, y := before.Get(field), after.Get(field)
		switch {
		case isNamedList(field):
			d.named(path, x.List(), y.List())
		case field.IsMap():
			d.labels(path, field, x.Map(), y.Map())
		case field.Message() != nil && !field.IsList() && !strictyaml.IsScalar(field.Message()) && before.Has(field) && after.Has(field):
			d.message(path, x.Message(), y.Message())
		default:
			d.add(path, textOf(before, field), textOf(after, field))
		}
	}
}

// textOf returns a field's value as text, or "" if the field is not set.
func textOf(m protoreflect.Message, field protoreflect.FieldDescriptor) string {
	if !m.Has(field) {
		return ""
	}
	return strictyaml.FormatField(field, m.Get(field))
}

// named compares two lists of pools or services.
func (d *differences) named(at string, before, after protoreflect.List) {
	oldNames, old := byName(before)
	freshNames, fresh := byName(after)
	for _, name := range oldNames {
		if _, kept := fresh[name]; !kept {
			d.add(below(at, name), strictyaml.FormatInline(old[name]), "")
		}
	}
	for _, name := range freshNames {
		if was, kept := old[name]; kept {
			d.message(below(at, name), was, fresh[name])
		} else {
			d.add(below(at, name), "", strictyaml.FormatInline(fresh[name]))
		}
	}
	// The order in the file matters when two pools have the same priority, so a
	// change of the order is a difference too.
	kept := func(names []string, other map[string]protoreflect.Message) string {
		return "[" + strings.Join(slices.DeleteFunc(slices.Clone(names), func(n string) bool { return other[n] == nil }), ", ") + "]"
	}
	d.add(at, kept(oldNames, fresh), kept(freshNames, old))
}

// byName returns the names of a list's messages in order, and the message for each name.
func byName(list protoreflect.List) (names []string, messages map[string]protoreflect.Message) {
	messages = make(map[string]protoreflect.Message)
	for i := range list.Len() {
		m := list.Get(i).Message()
		name := m.Get(m.Descriptor().Fields().ByName("name")).String()
		names = append(names, name)
		messages[name] = m
	}
	return names, messages
}

// isNamedList reports whether a name identifies each message of a list. Records may share a name.
func isNamedList(field protoreflect.FieldDescriptor) bool {
	return field.IsList() && field.Message() != nil && field.Message().Fields().ByName("name") != nil && field.Name() != "records"
}

// labels compares two maps of labels, label by label.
func (d *differences) labels(at string, field protoreflect.FieldDescriptor, before, after protoreflect.Map) {
	keys := make(map[string]bool)
	for _, m := range []protoreflect.Map{before, after} {
		for key := range m.Range {
			keys[key.String()] = true
		}
	}
	text := func(m protoreflect.Map, key string) string {
		if k := protoreflect.ValueOfString(key).MapKey(); m.Has(k) {
			return strictyaml.FormatValue(field.MapValue(), m.Get(k))
		}
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		d.add(below(at, key), text(before, key), text(after, key))
	}
}

func below(at, key string) string {
	if at == "" {
		return key
	}
	return at + "." + key
}
