package conventions

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	_ "roster/proto/roster/file/v1"
	_ "roster/proto/roster/peer/v1"
	_ "roster/proto/roster/store/v1"
	_ "roster/proto/roster/v1"
)

// retired are words that had several meanings, or none, in early versions. The manual
// does not use them. Only whole words count, so "threshold" is allowed.
var retired = []string{
	"hold", "holds", "holding", "loan", "loans", "loaned", "borrow", "borrowed", "borrows", "lend", "lent",
	"seat", "seats", "reseat", "reseats", "unseat", "hands", "mend", "mends", "trouble", "troubles",
	"gap", "gaps", "gapless", "accept",
}

// words returns the parts of a name in any style: GetSafeMode, safe_mode, safe-mode.
func words(name string) []string {
	name = regexp.MustCompile(`([a-z0-9])([A-Z])`).ReplaceAllString(name, "$1 $2")
	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return strings.ContainsRune(" _-./", r) })
}

// ofDoctor are the names with the one meaning that "accept" has today: to accept an item of the checklist.
var ofDoctor = []string{"accept", "accept_items", "AcceptItems", "AcceptItemsRequest", "AcceptItemsResponse"}

func usesRetired(name string) bool {
	return !slices.Contains(ofDoctor, name) && slices.ContainsFunc(words(name), func(word string) bool { return slices.Contains(retired, word) })
}

// The topology, the list of nodes and the agent's config are messages too, so
// this covers every key of a YAML file.
func TestNoNameOfTheAPIOrOfAFileIsARetiredTerm(t *testing.T) {
	names := 0
	eachDescriptor(t, func(d protoreflect.Descriptor) {
		names++
		if usesRetired(string(d.Name())) {
			t.Errorf("%s uses a retired term: see docs/start/concepts.md", d.FullName())
		}
	})
	if names < 1000 {
		t.Errorf("only %d names were looked at", names)
	}
}

func TestNoCommandOrFlagIsARetiredTerm(t *testing.T) {
	reference := page(t, "docs/reference/cli.md") // generated from the program itself
	commands := regexp.MustCompile("(?m)^## roster (.+)$").FindAllStringSubmatch(reference, -1)
	flags := regexp.MustCompile("(?m)^\\| `(?:-., )?--([a-z-]+)").FindAllStringSubmatch(reference, -1)
	if len(commands) < 50 || len(flags) < 100 {
		t.Fatalf("docs/reference/cli.md has %d commands and %d flags", len(commands), len(flags))
	}
	for _, m := range append(commands, flags...) {
		if usesRetired(m[1]) {
			t.Errorf("%q uses a retired term: see docs/start/concepts.md", m[1])
		}
	}
}

// keywords are the keywords of Python. Classes that are generated for Python cannot
// have fields with these names.
var keywords = strings.Fields("and as assert async await break class continue def del elif else except finally for from global if import in is lambda nonlocal not or pass raise return try while with yield")

// The name of a point in time ends in "time", and the name of a duration does not. The
// person or program that did something is the actor.
func TestFieldsOfTheAPIHaveOneStyle(t *testing.T) {
	eachDescriptor(t, func(d protoreflect.Descriptor) {
		f, ok := d.(protoreflect.FieldDescriptor)
		if !ok || f.Message() != nil && f.Message().IsMapEntry() {
			return
		}
		name := string(f.Name())
		if f.IsList() {
			name = strings.TrimSuffix(name, "s")
		}
		isTime := f.Message() != nil && f.Message().FullName() == "google.protobuf.Timestamp"
		switch {
		case slices.Contains(keywords, name):
			t.Errorf("%s is a keyword of Python", f.FullName())
		case isTime != (name == "time" || strings.HasSuffix(name, "_time")):
			t.Errorf("%s: a name ends in _time where it is a point in time, and only there", f.FullName())
		case slices.Contains([]string{"by", "author", "owner", "who"}, name):
			t.Errorf("%s: who did something is the actor", f.FullName())
		}
	})
}

func TestListsHavePagesAndReadsAreMarked(t *testing.T) {
	reads := regexp.MustCompile(`^(Get|List|Watch|Plan[A-Z]|Diff|Check|Simulate|Survive|Explain|Compare)`)
	eachDescriptor(t, func(d protoreflect.Descriptor) {
		m, ok := d.(protoreflect.MethodDescriptor)
		if !ok || !strings.HasPrefix(string(m.FullName()), "roster.v1.") {
			return
		}
		options, _ := m.Options().(*descriptorpb.MethodOptions)
		marked := options.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS
		if reads.MatchString(string(m.Name())) && !marked {
			t.Errorf("%s is read-only and not marked so", m.FullName())
		}
		writes := m.Input().Fields().ByName("request_id") != nil
		if writes && marked {
			t.Errorf("%s takes a request id and is marked as read-only", m.FullName())
		}
		if !strings.HasPrefix(string(m.Name()), "List") {
			return
		}
		in, out := m.Input().Fields(), m.Output().Fields()
		if in.ByName("page_size") == nil || in.ByName("page_token") == nil || out.ByName("next_page_token") == nil {
			t.Errorf("%s has no pages", m.FullName())
		}
	})
}

// eachDescriptor visits every message, field, enum, value, service and method of
// Roster's protocols.
func eachDescriptor(t *testing.T, visit func(protoreflect.Descriptor)) {
	t.Helper()
	var message func(protoreflect.MessageDescriptor)
	enum := func(e protoreflect.EnumDescriptor) {
		visit(e)
		for i := range e.Values().Len() {
			visit(e.Values().Get(i))
		}
	}
	message = func(m protoreflect.MessageDescriptor) {
		if m.IsMapEntry() {
			return
		}
		visit(m)
		for i := range m.Fields().Len() {
			visit(m.Fields().Get(i))
		}
		for i := range m.Enums().Len() {
			enum(m.Enums().Get(i))
		}
		for i := range m.Messages().Len() {
			message(m.Messages().Get(i))
		}
	}
	protoregistry.GlobalFiles.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		if !strings.HasPrefix(string(file.Package()), "roster.") {
			return true
		}
		for i := range file.Messages().Len() {
			message(file.Messages().Get(i))
		}
		for i := range file.Enums().Len() {
			enum(file.Enums().Get(i))
		}
		for i := range file.Services().Len() {
			s := file.Services().Get(i)
			visit(s)
			for j := range s.Methods().Len() {
				visit(s.Methods().Get(j))
			}
		}
		return true
	})
}
