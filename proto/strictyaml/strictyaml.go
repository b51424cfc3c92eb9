// Package strictyaml reads and writes the YAML files of people as protobuf
// messages. It reads the topology, the list of nodes and the agent's config, so
// that a value means the same in each of them.
//
// Each key is a field of the message. Enum values are written without the
// enum's name. A message whose only field is a list is written as that list.
//
// Anchors, aliases, merge keys and folded text mean what they mean to other
// YAML readers. A key with the value `null` counts as left out.
//
// The package accepts only files without doubtful parts. It reports unknown
// keys, repeated keys, `0143` as a number, and `no` without quotes as text.
// Each fault has a line, a column and a fix. The package continues after a
// fault, so that it can report all faults at once. Callers can add faults of
// their own rules; see File.Check.
//
// The package opens no files, and its functions keep no state. Begin reading at
// Schema.Read.
package strictyaml

import (
	"cmp"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Schema describes one kind of file: its parts, and words for its error
// messages.
type Schema struct {
	// Noun is the name of the file's content, such as `topology`.
	Noun string
	// Doc is the page that lists the keys, such as `docs/reference/topology.md`.
	Doc string
	// Begin says what an empty file needs, such as `at least a name`.
	Begin string
	// Shorten says how to make a file shorter that is too large.
	Shorten string
	// Parts has the messages that the file can contain.
	Parts []Part
}

// Part is a message that a file can contain.
type Part struct {
	Message proto.Message
	// Name is its name in errors, such as `pool`. Where is its place, such as
	// `a pool, under pools`.
	Name, Where string
}

// Read reads a file into a message. The message is complete only if Err of the
// returned File is nil. For a key that may be repeated, see generatedBegin.
func (s *Schema) Read(fileName string, src []byte, into proto.Message) *File {
	text, fault := s.decode(fileName, src)
	if fault != nil {
		return unreadable(text, fault)
	}
	whole := s.read(text, into)
	if len(whole.faults) == 0 {
		return whole
	}
	g, found := findGenerated(whole.source)
	if !found || !g.isOverridden(whole, s.read(g.rest, into.ProtoReflect().New().Interface())) {
		return whole
	}
	proto.Reset(into)
	return s.read(g.rest, into)
}

func (s *Schema) read(text source, into proto.Message) *File {
	tree, fault := s.parseTree(text)
	if fault != nil {
		if at := (Position{fault.Line, fault.Column}); fault.Rule == RuleSyntax {
			fault = cmp.Or(text.copiedAt(at), text.addressAt(at), text.commaAt(at), text.copiedBefore(at), fault)
		}
		return unreadable(text, fault)
	}
	f := &File{source: text, Root: &Place{Key: Position{1, 1}, Value: nodePosition(tree)}}
	r := &reader{Schema: s, File: f}
	r.message(tree, into.ProtoReflect(), f.Root)
	return f
}

// unreadable returns a file of which no part could be read.
func unreadable(text source, fault *Error) *File {
	start := Position{1, 1}
	return &File{source: text, Root: &Place{Key: start, Value: start, unread: true}, faults: []*Error{fault}}
}

// File is the result of Read: the places of all parts, and the syntax faults.
type File struct {
	source
	// Root is the place of the whole message.
	Root    *Place
	faults  []*Error
	guesses []guess
}

// Err returns the syntax faults, or nil.
func (f *File) Err() error { return join(f.faults) }

// Check returns the syntax faults together with the caller's findings, which
// get their places in the file. It omits findings that are only consequences of
// a syntax fault.
func (f *File) Check(found Findings) error {
	return join(append(f.faults[:len(f.faults):len(f.faults)], f.locate(found)...))
}

// Has reports whether a part is written in the file.
func (f *File) Has(at Path) bool {
	return len(at) == 0 || f.Root.Find(at[:len(at)-1]).next(at[len(at)-1]) != nil
}

// reader fills a message from a file's syntax tree.
type reader struct {
	*Schema
	*File
	// meant has the values that the fix of the present field suggests.
	meant []protoreflect.Value
}

func (r *reader) refuse(rule string, at Position, message, fix string) {
	if len(r.faults) <= maxFaults {
		r.faults = append(r.faults, r.fault(rule, at, message, fix))
	}
}
