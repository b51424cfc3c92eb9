package topology

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

func readReference(t *testing.T) (*strictyaml.File, *v1.Topology) {
	t.Helper()
	src, err := os.ReadFile("testdata/reference.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return readForm(t, "reference.yaml", src)
}

// readForm reads a file and checks only its syntax.
func readForm(t *testing.T, name string, src []byte) (*strictyaml.File, *v1.Topology) {
	t.Helper()
	top := &v1.Topology{}
	file := topologyFile.Read(name, src, top)
	if err := file.Err(); err != nil {
		t.Fatal(err)
	}
	expandServices(top, file.Root)
	return file, top
}

func TestTheReferenceFileHasEveryKeyOfTheSchema(t *testing.T) {
	file, _ := readReference(t)
	for _, part := range topologyFile.Parts {
		d := part.Message.ProtoReflect().Descriptor()
		for _, key := range strictyaml.Keys(d) {
			if !hasKey(file.Root, d, (&v1.Topology{}).ProtoReflect().Descriptor(), key) {
				t.Errorf("the reference file lacks the key %s of %s", key, part.Where)
			}
		}
	}
}

// hasKey reports whether the file uses a key in a message of the given type,
// anywhere below at.
func hasKey(at *strictyaml.Place, want, here protoreflect.MessageDescriptor, key string) bool {
	if here == want && at.Fields[key] != nil {
		return true
	}
	for name, below := range at.Fields {
		field := here.Fields().ByName(protoreflect.Name(name))
		if field == nil || field.IsMap() || field.Message() == nil {
			continue
		}
		if hasKey(below, want, field.Message(), key) {
			return true
		}
		for _, item := range below.Items {
			if hasKey(item, want, field.Message(), key) {
				return true
			}
		}
	}
	return false
}

func TestTheReferenceFileIsAcceptedAndWrittenBackTheSame(t *testing.T) {
	_, top := readReference(t)
	back, err := ParseFor("reference.yaml", Format(top), clusterName)
	if err != nil {
		t.Fatal(err)
	}
	if !proto.Equal(top, back) {
		t.Error("the file changed on its way through Format and Parse")
	}
}

func TestFormatWritesEveryKeyOfTheReferenceFileBack(t *testing.T) {
	_, top := readReference(t)
	_, back := readForm(t, "formatted.yaml", Format(top))
	if !proto.Equal(top, back) {
		t.Errorf("the file changed on its way through Format:\n%s", Format(top))
	}
}

func TestTheEffectiveFileNamesEveryDefault(t *testing.T) {
	top, err := Parse("small.yaml", []byte("name: small\npools:\n  - {name: mail, services: [imap, smtp], all: true}\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := strings.TrimPrefix(`
name: small
pools:
  - name: mail
    services: [imap, smtp-inbound, smtp-outbound]
    all: true
    stand_in: true
    min: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 10m
    drain_idle: 30s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 1m
  - name: smtp-outbound
    floor: 1
    drain_timeout: 30m
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 5m
  return_after: 1m
  safe_mode_above: 30%
  safe_mode_max: 15m
  repair: auto
  rebalance: auto
  drain_delay: 5s
`, "\n")
	if diff := cmp.Diff(want, string(Format(Effective(top)))); diff != "" {
		t.Errorf("-want +have\n%s", diff)
	}
}
