package jsonform

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
	"roster/proto/readable"
	"roster/proto/spelling"
)

// fault says where JSON is wrong, and what to write instead.
type fault struct{ place, what, fix string }

func (f *fault) Error() string { return f.place + " " + f.what + "; fix: " + f.fix }

const wholeText = "the JSON"

// place is where a value is. The zero value is the whole text.
type place struct {
	// path is such as updates[1].set_labels["rack"].
	path string
	// depth counts the messages around the value.
	depth int
}

func (p place) field(key string) place {
	if p.path != "" {
		key = p.path + "." + key
	}
	return place{key, p.depth + 1}
}

func (p place) item(index any) place {
	return place{fmt.Sprintf("%s[%v]", p.path, index), p.depth}
}

func wrongValue(at place, value []byte, kind, fix string) error {
	return &fault{cmp.Or(at.path, wholeText), "is " + shown(value) + ", not " + kind, fix}
}

func unknownKey(at place, key string, d protoreflect.MessageDescriptor) error {
	fix := "remove it"
	if near, ok := spelling.Nearest(readable.Clip(key, 100), keysOf(d)); ok {
		fix = fmt.Sprintf("write %q", near)
	} else if d.Fields().Len() > 0 {
		fix += ", or use " + english.Or(keysOf(d))
	}
	return &fault{english.Quote(at.field(key).path), "is not a known key", fix}
}

func keysOf(d protoreflect.MessageDescriptor) (keys []string) {
	for i := range d.Fields().Len() {
		keys = append(keys, string(d.Fields().Get(i).Name()))
	}
	return keys
}

func objectOf(d protoreflect.MessageDescriptor) string {
	if d.Fields().Len() == 0 {
		return "{}"
	}
	return "an object such as {}, whose keys may be " + english.And(keysOf(d))
}

// shown returns the beginning of a value, for an error message.
func shown(value []byte) string {
	const most = 40
	if len(value) > most {
		return readable.Line(string(value), most) + "…"
	}
	return readable.Line(string(value), most)
}
