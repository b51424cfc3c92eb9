package fsm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/fsm/canonical"
	"roster/integration/rig/frozen"
	v1 "roster/proto/roster/v1"
)

// A release runs this file too when its fixtures are written, so both compute the same
// outcomes. The file must build in the tree of each release.

// byName returns the limits that a frozen log stores.
func (l *limits) byName() map[string]*int {
	return map[string]*int{
		"events": &l.events, "eventBytes": &l.eventBytes, "audit": &l.audit, "revisions": &l.revisions, "requests": &l.requests, "nodes": &l.nodes,
		"members": &l.members, "freezes": &l.freezes, "tokens": &l.tokens, "certificates": &l.certificates, "revocations": &l.revocations,
	}
}

// replayer applies entries of one schema, and returns their outcomes.
type replayer struct {
	t      testing.TB
	limits limits
	// fields are the stored fields of the schema.
	fields frozen.List
}

func newReplayer(t testing.TB, schema uint32, fields frozen.List, log frozen.Log) replayer {
	r := replayer{t, standardLimits, fields}
	r.limits.schema = schema
	for name, value := range log.Limits {
		*r.limits.byName()[name] = value
	}
	return r
}

// try applies an entry to a machine that was restored from a snapshot.
func (r replayer) try(snapshot []byte, index uint64, entry []byte) frozen.Outcome {
	m := newMachine(r.limits)
	if err := m.Restore(bytes.NewReader(snapshot)); err != nil {
		return frozen.Outcome{Verdict: "not restored"}
	}
	return r.apply(m, index, entry)
}

func (r replayer) apply(m *Machine, index uint64, entry []byte) frozen.Outcome {
	results, err := m.Apply(index, entry)
	if err != nil {
		return frozen.Outcome{Verdict: "stopped"}
	}
	var words []string
	var encoded []byte
	for _, result := range results {
		word := map[bool]string{true: "changed", false: "unchanged"}[result.GetChanged()]
		for _, part := range result.GetParts() {
			word += "/" + part.GetMessage().GetCode()
		}
		words = append(words, cmp.Or(result.GetRefusal().GetReason().GetCode(), word))
		encoded = canonical.Append(encoded, r.comparable(result))
	}
	return frozen.Outcome{
		Verdict: strings.Join(words, " "), Results: crc32.ChecksumIEEE(encoded), State: binary.BigEndian.Uint32(m.State().Hash()),
		Defaults: crc32.ChecksumIEEE(canonical.Append(nil, r.comparable(m.State().Effective()))),
	}
}

// comparable returns a copy of a message without English texts, which any version may
// change, and without the fields of later schemas.
func (r replayer) comparable(m proto.Message) protoreflect.Message {
	copied := proto.Clone(m).ProtoReflect()
	err := protorange.Range(copied, func(path protopath.Values) error {
		in, ok := path.Index(-1).Value.Interface().(protoreflect.Message)
		if !ok || in.Descriptor().ParentFile().Package() == "google.protobuf" {
			return nil
		}
		if reason, ok := in.Interface().(*v1.Reason); ok && reason.GetText() != "" {
			reason.Text, reason.Args = "", nil
		}
		for f := range in.Range {
			if r.fields[string(f.FullName())] == "" {
				in.Clear(f)
			}
		}
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return copied
}
