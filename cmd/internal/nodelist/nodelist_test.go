package nodelist

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/jsonform"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

func downNode(id string) *v1.Node {
	return &v1.Node{
		Id: id, State: v1.NodeState_NODE_STATE_DOWN, StateChangeTime: &timestamppb.Timestamp{Seconds: 1e9}, Capacity: 50,
		Region: "no", Labels: map[string]string{"rack": "010"}, Generation: 1 << 60, HostFreeze: "a list:\n- of causes\n# in a file\n",
		Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", ChangeMode: v1.ChangeMode_CHANGE_MODE_GATE}}},
		Assignments: []*v1.Assignment{{Service: "imap", Pool: "a", Wanted: v1.Wanted_WANTED_SERVING}},
	}
}

func printedForms(t *testing.T, nodes ...*v1.Node) (asJSON, asYAML string) {
	t.Helper()
	answer := &v1.ListNodesResponse{Nodes: nodes, Index: 7}
	j, errJSON := jsonform.Marshal(answer)
	y, errYAML := jsonform.MarshalYAML(answer)
	if err := errors.Join(errJSON, errYAML); err != nil {
		t.Fatal(err)
	}
	return string(j), string(y)
}

func asUTF16(text string) string {
	encoded, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+text)))
	return string(encoded)
}

func TestPrintedNodesAreReadWholeAsPeopleSaveThem(t *testing.T) {
	want := []*v1.Node{downNode("mail-1"), downNode("mail-2")}
	asJSON, asYAML := printedForms(t, want...)
	for name, text := range map[string]string{
		"JSON":                asJSON,
		"JSON with a mark":    "\ufeff" + asJSON,
		"JSON of PowerShell":  asUTF16(strings.ReplaceAll(asJSON, "\n", "\r\n")),
		"only the list":       asJSON[strings.Index(asJSON, "[") : strings.LastIndex(asJSON, "]")+1],
		"YAML":                asYAML,
		"YAML of PowerShell":  asUTF16(strings.ReplaceAll(asYAML, "\n", "\r\n")),
		"YAML with a comment": "---\n# saved in May\n" + strings.ReplaceAll(asYAML, "  - id:", "# a node\n\n  - id:"),
		"YAML of yq":          strings.ReplaceAll(asYAML, "\n  ", "\n"),
	} {
		got, err := Read("nodes", strings.NewReader(text))
		if diff := cmp.Diff(List{want, Recorded}, got, protocmp.Transform()); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
}

func TestAPrintedListMayBeLongerThanAWrittenOne(t *testing.T) {
	asJSON, _ := printedForms(t, downNode("mail-1"), downNode("mail-2"))
	spread := strings.Replace(asJSON, `"id": "mail-2"`, strings.Repeat(" ", strictyaml.MaxSize)+`"id": "mail-2"`, 1)
	if got, err := Read("nodes", strings.NewReader(spread)); err != nil || len(got.Nodes) != 2 {
		t.Errorf("got %d nodes, %v", len(got.Nodes), err)
	}
}

func TestAWrittenListMayHaveTheWordsOfAPrintedOne(t *testing.T) {
	got, err := Read("nodes", strings.NewReader("# NODE REGION \n- {id: a, labels: {next_page_token: x}}\n"))
	if err != nil || got.Origin != Written {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAWrongListIsRefused(t *testing.T) {
	asJSON, asYAML := printedForms(t, downNode("mail-1"))
	twice, _ := printedForms(t, downNode("mail-1"), downNode("mail-1"))
	none, noneAsYAML := printedForms(t)
	const start = "next_page_token: ''\nnodes:\n  - "
	for name, text := range map[string]string{
		"the table":      "Cluster mail\nNODE    REGION  ZONE  STATE\nmail-1  a       a1    up\n",
		"no nodes":       none,
		"none as YAML":   noneAsYAML,
		"a node twice":   twice,
		"half a file":    asJSON[:len(asJSON)-50],
		"two files":      asJSON + asJSON,
		"one page":       strings.Replace(asJSON, `"next_page_token": ""`, `"next_page_token": "x"`, 1),
		"a misspelt key": strings.Replace(asYAML, "capacity: 50", "capacty: 50", 1),
		"a wrong state":  strings.Replace(asYAML, "state: down", "state: dwon", 1),
		"no capacity":    strings.Replace(asYAML, "capacity: 50", "capacity: 0", 1),
		"only an id":     start + "id: mail-1\n",
	} {
		_, err := Read("nodes", strings.NewReader(text))
		if fault, is := errors.AsType[*strictyaml.Error](err); !is || fault.File != "nodes" || fault.Fix != saveAgain {
			t.Errorf("%s: %.300s", name, fmt.Sprint(err))
		}
	}
}

func TestAScriptMayCopyAPrintedNodeWithAnAlias(t *testing.T) {
	_, asYAML := printedForms(t, downNode("mail-1"))
	text := strings.Replace(asYAML, "  - id:", "  - &first\n    id:", 1)
	text = strings.Replace(text, "\nindex:", "\n  - {<<: *first, id: mail-2}\nindex:", 1)
	got, err := Read("nodes", strings.NewReader(text))
	want := List{[]*v1.Node{downNode("mail-1"), downNode("mail-2")}, Recorded}
	if diff := cmp.Diff(want, got, protocmp.Transform()); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestAnExpensivePrintedListIsRefusedWithItsLine(t *testing.T) {
	const start = "next_page_token: ''\nnodes:\n  - "
	for name, c := range map[string]struct{ node, rule string }{
		"long aliases":    {node: "[&a " + strings.Repeat("x", 10_000) + strings.Repeat(", *a", 10_000) + "]", rule: strictyaml.RuleAlias},
		"deep brackets":   {node: strings.Repeat("[", 40_000), rule: strictyaml.RuleDepth},
		"deep dashes":     {node: strings.Repeat("- ", 40_000), rule: strictyaml.RuleDepth},
		"a very long map": {node: "{" + strings.Repeat("a: 1,", 40_000) + "}", rule: strictyaml.RuleParts},
	} {
		_, err := Read("nodes", strings.NewReader(start+c.node))
		if fault, is := errors.AsType[*strictyaml.Error](err); !is || fault.Rule != c.rule || fault.Line != 3 {
			t.Errorf("%s: %.300s", name, fmt.Sprint(err))
		}
	}
}

func TestAnErrorOfReadingIsNotAFaultOfTheFile(t *testing.T) {
	broken, writer := io.Pipe()
	_ = writer.CloseWithError(io.ErrClosedPipe)
	if _, err := Read("nodes", broken); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v", err)
	}
}
