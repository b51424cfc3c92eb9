package strictyaml

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
	"roster/proto/spelling"
)

// unknownKey reports a key that a message does not have, and suggests the key
// that was probably meant.
func (r *reader) unknownKey(d protoreflect.MessageDescriptor, w literal, around *Place) {
	key, at := w.text, w.at
	meant := func(name string) {
		if around.Fields[name] == nil {
			around.field(name, &Place{unread: true})
		}
	}
	names := Keys(d)
	for _, name := range names {
		if bare(name) == bare(key) {
			r.refuse(RuleKeyStyle, at, fmt.Sprintf("keys are written in lower case with `_` between words: %s", english.Quote(key)), fmt.Sprintf("write %s", name))
			meant(name)
			return
		}
	}
	message := fmt.Sprintf("%s has no key %s", article(r.partName(d)), english.Quote(key))
	if near, ok := spelling.Nearest(key, names); ok {
		r.refuse(RuleUnknownKey, at, message, fmt.Sprintf("did you mean %s?", near))
		meant(near)
		return
	}
	for _, other := range r.Parts {
		if o := other.Message.ProtoReflect().Descriptor(); o != d && o.Fields().ByName(protoreflect.Name(key)) != nil {
			r.refuse(RuleUnknownKey, at, message, fmt.Sprintf("move it there: %s is a key of %s", key, other.Where))
			return
		}
	}
	r.refuse(RuleUnknownKey, at, message, fmt.Sprintf("the keys are %s", strings.Join(names, ", ")))
}

// partName returns the name of a message in errors.
func (s *Schema) partName(d protoreflect.MessageDescriptor) string {
	for _, p := range s.Parts {
		if p.Message.ProtoReflect().Descriptor() == d {
			return p.Name
		}
	}
	return string(d.Name())
}

// Keys returns the keys that a message has in a file.
func Keys(d protoreflect.MessageDescriptor) []string { return fieldNames(d.Fields()) }

func fieldNames(fields protoreflect.FieldDescriptors) []string {
	var names []string
	for i := range fields.Len() {
		names = append(names, string(fields.Get(i).Name()))
	}
	return names
}

// bare returns a key in lower case without separators between its words.
func bare(key string) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(key))
}

// article adds "a" or "an" to a noun. Some nouns need no article.
func article(noun string) string {
	switch {
	case noun == "policy", noun == "survives":
		return noun
	case strings.ContainsRune("aeiou", rune(noun[0])):
		return "an " + noun
	}
	return "a " + noun
}
