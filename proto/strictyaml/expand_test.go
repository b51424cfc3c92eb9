package strictyaml_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

func mustRead[M proto.Message](t *testing.T, text string, into M) M {
	t.Helper()
	if err := schema.Read("a.yaml", []byte(text), into).Err(); err != nil {
		t.Fatal(err)
	}
	return into
}

// testdata/pyyaml.py has written the files. The one in JSON has no aliases and no folded text.
func TestWhatPyYAMLWritesIsRead(t *testing.T) {
	read := func(name string) *v1.Topology {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return mustRead(t, string(text), &v1.Topology{})
	}
	want := read("json.yaml")
	if want.GetPools()[0].GetCount() != 2 || want.GetPolicy() != nil {
		t.Errorf("2.0 or null is misread: %v", want)
	}
	for _, name := range []string{"block.yaml", "flow.yaml", "marked.yaml"} {
		if diff := cmp.Diff(want, read(name), protocmp.Transform()); diff != "" {
			t.Errorf("%s: -want +have\n%s", name, diff)
		}
	}
}

func TestAFileMeansTheSameAsWithEverythingWrittenOut(t *testing.T) {
	for name, c := range map[string]struct{ file, plain string }{
		"an alias of a word":      {file: "region: &r a\nzone: *r", plain: "{region: a, zone: a}"},
		"an alias as a key":       {file: "region: &r a\nlabels: {*r : b}", plain: "{region: a, labels: {a: b}}"},
		"an anchor used again":    {file: "node: &r a\nregion: &r b\nzone: *r", plain: "{node: a, region: b, zone: b}"},
		"own keys count first":    {file: "labels: {a: own, <<: {a: merged, b: merged}}", plain: "labels: {a: own, b: merged}"},
		"then earlier mappings":   {file: "labels: {<<: [{a: first}, {a: second, b: second}]}", plain: "labels: {a: first, b: second}"},
		"a merge of a merge":      {file: "daemons: [&a {driver: x}, &b {<<: *a, name: b}, {<<: *b}]", plain: "daemons: [{driver: x}, {driver: x, name: b}, {driver: x, name: b}]"},
		"null hides a merged key": {file: "daemons: [&a {name: a, check: {}}, {<<: *a, check: ~}]", plain: "daemons: [{name: a, check: {}}, {name: a}]"},
		"folded text":             {file: "dir: >-\n  a\n  b\nnode: c\n  d", plain: `{dir: "a b", node: "c d"}`},
		"the last line break":     {file: "dir: >\n  /a\nfence:\n- |\n  a\n  b\n", plain: `{dir: /a, fence: ["a\nb"]}`},
		"a block is text":         {file: "zone: >-\n  12", plain: `zone: "12"`},
		"addresses":               {file: "{members: [127.0.0.1:7401], balancer: {allow: [::1, fd00::/8]}}", plain: `{members: ["127.0.0.1:7401"], balancer: {allow: ["::1", "fd00::/8"]}}`},
	} {
		t.Run(name, func(t *testing.T) {
			want, have := mustRead(t, c.plain, &filev1.AgentConfig{}), mustRead(t, c.file, &filev1.AgentConfig{})
			if diff := cmp.Diff(want, have, protocmp.Transform()); diff != "" {
				t.Errorf("-want +have\n%s", diff)
			}
		})
	}
}

func TestADoubtfulFormIsRefusedOnceWithItsPlace(t *testing.T) {
	for name, c := range map[string]struct {
		file, rule   string
		line, column int
	}{
		"an alias of another kind": {file: "node: &a x\ncapacity: *a", rule: strictyaml.RuleNumber, line: 2, column: 11},
		"a fault below an anchor":  {file: "daemons:\n- &a {title: x}\n- *a", rule: strictyaml.RuleUnknownKey, line: 2, column: 7},
		"two merge keys":           {file: "labels:\n  <<: {a: b}\n  <<: {a: c}", rule: strictyaml.RuleKeyOnce, line: 3, column: 3},
		"a merged key twice":       {file: "labels: {<<: {a: b, a: c}}", rule: strictyaml.RuleKeyOnce, line: 1, column: 21},
		"a merge of itself":        {file: "labels: &a {<<: *a}", rule: strictyaml.RuleAlias, line: 1, column: 17},
		"a key without a value":    {file: "daemons:\n- check:\n", rule: strictyaml.RuleKind, line: 2, column: 9},
		"null for a label":         {file: "labels: {a: null}", rule: strictyaml.RuleKind, line: 1, column: 13},
		"null in a list":           {file: "daemons: [null]", rule: strictyaml.RuleKind, line: 1, column: 11},
		"null for an unknown key":  {file: "nod: null", rule: strictyaml.RuleUnknownKey, line: 1, column: 1},
		"a space of a web page":    {file: "node:\u00a0a\n\ndir: b", rule: strictyaml.RuleSyntax, line: 1, column: 6},
		"perhaps thousands":        {file: "capacity: 2.000", rule: strictyaml.RuleNumber, line: 1, column: 11},
	} {
		err := schema.Read("a.yaml", []byte(c.file), &filev1.AgentConfig{}).Err()
		all, _ := errors.AsType[strictyaml.Errors](err)
		if len(all) != 1 || all[0].Rule != c.rule || all[0].Line != c.line || all[0].Column != c.column {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAliasesStandForALimitedAmountOfText(t *testing.T) {
	withAliases := func(count int) string {
		return "fence: [&a " + strings.Repeat("x", 1000) + strings.Repeat(", *a", count) + "]"
	}
	mustRead(t, withAliases(500), &filev1.AgentConfig{})
	err := schema.Read("a.yaml", []byte(withAliases(600)), &filev1.AgentConfig{}).Err()
	if fault, is := errors.AsType[*strictyaml.Error](err); !is || fault.Rule != strictyaml.RuleAlias {
		t.Errorf("have %.200v", err)
	}
}

// Callers read only MaxSize bytes of a file. Its text is then shorter, but it is not the whole text.
func TestAFileThatWasCutAtTheLimitIsRefused(t *testing.T) {
	file := "\ufeffnode: a\n" + strings.Repeat("#", strictyaml.MaxSize)
	err := schema.Read("a.yaml", []byte(file[:strictyaml.MaxSize]), &filev1.AgentConfig{}).Err()
	if fault, is := errors.AsType[*strictyaml.Error](err); !is || fault.Rule != strictyaml.RuleSize {
		t.Errorf("have %.200v", err)
	}
}
