package strictyaml_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

var schema = &strictyaml.Schema{Noun: "file", Doc: "the docs", Begin: "something", Shorten: "write less"}

// FuzzRead reads random bytes as each kind of file. Read must not panic, and
// each error must have a rule and a fix. An accepted message must stay the same
// when it is written and read again.
func FuzzRead(f *testing.F) {
	names, err := filepath.Glob("../../agent/config/testdata/*.yaml")
	if err != nil || len(names) == 0 {
		f.Fatal(names, err)
	}
	for _, name := range append(names, "../../fsm/topology/testdata/reference.yaml", "../../fsm/topology/examples/nodes.yaml") {
		src, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(src)
	}
	f.Add([]byte("node: &a [*a]\n"))
	f.Add([]byte("daemons:\n- &a {name: &b x, check: null}\n- <<: [*a]\n  driver: *b\n  storage: >-\n    a\n    b\n"))
	f.Add([]byte("members: !00\n000000000\n  -000000000000000000000000000000000000000000000000000000000000000"))
	f.Fuzz(func(t *testing.T, src []byte) {
		for _, m := range []proto.Message{&v1.Topology{}, &filev1.NodeList{}, &filev1.AgentConfig{}} {
			file := schema.Read("fuzz.yaml", src, m)
			if err := file.Err(); err != nil {
				var fault *strictyaml.Error
				if !errors.As(err, &fault) || fault.File == "" || fault.Message == "" || fault.Fix == "" || fault.Rule == "" {
					t.Fatalf("not a fault that says what to do: %v", err)
				}
				continue
			}
			text := strictyaml.Format(m)
			if len(text) == 0 {
				continue // the message has only keys without a value of their own, such as `capacity: 0`
			}
			again := m.ProtoReflect().New().Interface()
			if err := schema.Read("again.yaml", text, again).Err(); err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
			if !proto.Equal(m, again) {
				t.Fatalf("means something else when it is written again:\n%s\n%s", text, strictyaml.Format(again))
			}
		}
	})
}

func TestWhatFollowsFromAFaultOfFormIsLeftOut(t *testing.T) {
	file := schema.Read("agent.yaml", []byte("dirr: x\ndaemons:\n  - name: no\n    driver: exec\n"), &filev1.AgentConfig{})
	var found strictyaml.Findings
	daemons := strictyaml.Path{"daemons"}
	found.Add("follows", strictyaml.Path{"dir"}, "no folder", "x")
	found.Add("follows", daemons.Item(0).To("name"), "no name", "x")
	found.Add("stays", strictyaml.Path{"node"}, "no node", "x")
	found.Add("stays", daemons.Item(0).To("driver"), "no driver", "x")
	var faults strictyaml.Errors
	if err := file.Check(found); !errors.As(err, &faults) {
		t.Fatal(err)
	}
	for _, fault := range faults {
		if fault.Rule == "follows" {
			t.Errorf("told: %v", fault)
		}
	}
	if len(faults) != 4 || faults[3].Line != 4 || faults[3].Column != 13 {
		t.Errorf("have %v", faults)
	}
}
