package jsonform

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

// fillForAPI sets random fields of a message. No bytes can be taken for base64: they are a text
// with a colon, or no text at all.
func fillForAPI(t *rapid.T, m protoreflect.Message) {
	fill(t, m, 4)
	replace(m, protoreflect.BytesKind, func(protoreflect.FieldDescriptor) protoreflect.Value {
		start := rapid.SampledFrom([]string{"name: ", "\ufeffname: ", "\xff\xfe"}).Draw(t, "start")
		return protoreflect.ValueOfBytes([]byte(start + text(t)))
	})
}

// replace replaces each value of one kind that is set in a message.
func replace(m protoreflect.Message, kind protoreflect.Kind, other func(protoreflect.FieldDescriptor) protoreflect.Value) {
	replaced := func(fd protoreflect.FieldDescriptor, v protoreflect.Value) protoreflect.Value {
		if fd.Kind() == kind {
			return other(fd)
		}
		if fd.Message() != nil {
			replace(v.Message(), kind, other)
		}
		return v
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch fd := fields.Get(i); {
		case !m.Has(fd):
		case fd.IsMap():
			entries := m.Mutable(fd).Map()
			for _, key := range sortedKeys(entries) {
				entries.Set(key, replaced(fd.MapValue(), entries.Get(key)))
			}
		case fd.IsList():
			list := m.Mutable(fd).List()
			for i := range list.Len() {
				list.Set(i, replaced(fd, list.Get(i)))
			}
		default:
			m.Set(fd, replaced(fd, m.Get(fd)))
		}
	}
}

func readsBack(t *rapid.T, mt protoreflect.MessageType) {
	m := mt.New()
	fillForAPI(t, m)
	printed, err := MarshalCompact(m.Interface())
	if err != nil {
		t.Fatal(err)
	}
	read := mt.New().Interface()
	if err := Unmarshal(printed, read); err != nil || !proto.Equal(read, m.Interface()) {
		t.Fatalf("%s %s is read as %v, %v", mt.Descriptor().Name(), printed, read, err)
	}
}

// Each case has every request with its parts, and one other message. No request has a percentage
// or label values, so each case also has a topology.
func TestWhatIsPrintedCanBeReadBack(t *testing.T) {
	all := messages()
	rapid.Check(t, func(t *rapid.T) {
		for _, mt := range all {
			if strings.HasSuffix(string(mt.Descriptor().Name()), "Request") && mt.Descriptor().ParentFile().Package() == "roster.v1" {
				readsBack(t, mt)
			}
		}
		readsBack(t, (&v1.Topology{}).ProtoReflect().Type())
		readsBack(t, all[rapid.IntRange(0, len(all)-1).Draw(t, "message")])
	})
}

func TestEachDurationCanBeReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := durationpb.New(time.Duration(rapid.Int64Range(math.MinInt64+1, math.MaxInt64-1).Draw(t, "d")))
		printed, err := Marshal(d)
		if err != nil {
			t.Fatal(err)
		}
		var read durationpb.Duration
		if err := Unmarshal(printed, &read); err != nil || !proto.Equal(&read, d) {
			t.Fatalf("%s is read as %v, %v", printed, &read, err)
		}
	})
}

// Releases read only protobuf's JSON. Each of its keys keeps its meaning beside printed ones.
func TestTheTwoFormsCanBeMixed(t *testing.T) {
	all := messages()
	rapid.Check(t, func(t *rapid.T) {
		m := all[rapid.IntRange(0, len(all)-1).Draw(t, "message")].New()
		if messageForms[m.Descriptor().FullName()] != nil {
			return
		}
		fillForAPI(t, m)
		var mixed, released map[string]json.RawMessage
		printed, _ := Marshal(m.Interface())
		protobuf, _ := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m.Interface())
		if json.Unmarshal(printed, &mixed) != nil || json.Unmarshal(protobuf, &released) != nil {
			t.Fatalf("no objects: %s, %s", printed, protobuf)
		}
		for _, key := range keysOf(m.Descriptor()) {
			if released[key] != nil && rapid.Bool().Draw(t, "as released") {
				mixed[key] = released[key]
			}
		}
		text, _ := json.Marshal(mixed)
		read := m.New().Interface()
		if err := Unmarshal(text, read); err != nil || !proto.Equal(read, m.Interface()) {
			t.Fatalf("%s is read as %v, %v", text, read, err)
		}
	})
}

func TestBytesAreBase64WheneverTheyCanBe(t *testing.T) {
	for value, want := range map[string]string{
		`"name: x\n"`:           "name: x\n",
		`"bmFtZTogeAo="`:        "name: x\n",
		`"bmFtZTogeAo"`:         "name: x\n",
		`"base64:bmFtZTogeAo="`: "name: x\n",
		`"base64://4="`:         "\xff\xfe",
		`"name"`:                "\x9d\xa9\x9e",
		`"base64:"`:             "",
		`""`:                    "",
		`null`:                  "",
	} {
		// The other key has the printed form, so protobuf refuses the whole.
		var read v1.CreateTokenRequest
		err := Unmarshal([]byte(`{"kind": "agent", "secret_hash": `+value+`}`), &read)
		if err != nil || string(read.GetSecretHash()) != want {
			t.Errorf("%s is read as %q, %v, want %q", value, read.GetSecretHash(), err, want)
		}
	}
}

func TestAWrongValueIsRefusedWithItsPlace(t *testing.T) {
	for text, place := range map[string]string{
		`{"source": "bmFtZTog eAo="}`:                                 "source",
		`{"source": "base64:%"}`:                                      "source",
		`{"source": "name: \ud800"}`:                                  "source",
		`{"topology": {"policy": {"max_moving": "25"}}}`:              "topology.policy.max_moving",
		`{"topology": {"policy": {"max_moving": "-1%"}}}`:             "topology.policy.max_moving",
		`{"topology": {"policy": {"repair": "unknown_x"}}}`:           "topology.policy.repair",
		`{"topology": {"policy": {"repair": "7"}}}`:                   "topology.policy.repair",
		`{"topology": {"pools": [{"where": {"disk": "ssd"}}]}}`:       `topology.pools[0].where["disk"]`,
		`{"topology": {"pools": [{"where": {"disk": [1]}}]}}`:         `topology.pools[0].where["disk"]`,
		`{"topology": {"pools": [{"where": {"disk": null}}]}}`:        `topology.pools[0].where["disk"]`,
		`{"topology": {"pools": [{"where": {"a": [], "a": ["b"]}}]}}`: `topology.pools[0].where["a"]`,
		`{"topology": {"pools": [{"where": {"\ud800": []}}]}}`:        wholeText,
		`{"topology": {"pools": [null]}}`:                             "topology.pools[0]",
		`{"topology": {"pools": [{"count": 1, "all": true}]}}`:        "topology.pools[0].all",
		"{\"source\": \"name: \xe4\"}":                                wholeText,
		`{"source": "name: x"`:                                        wholeText,
		``:                                                            wholeText,
	} {
		err := Unmarshal([]byte(text), &v1.TopologyRevision{})
		if err == nil || !strings.HasPrefix(err.Error(), place+" ") {
			t.Errorf("%s: %v, want an error at %s", text, err, place)
		}
	}
}
