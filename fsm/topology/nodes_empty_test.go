package topology

import (
	"errors"
	"strings"
	"testing"
)

func TestAnEmptyListOfNodesIsRefusedWithAFix(t *testing.T) {
	for text, fix := range map[string]string{
		"": "at least one node", "# nothing\n": "at least one node", "\n\n": "at least one node", "---\n": "at least one node", "[]\n": "at least one",
		"- {id: node-1}\n---\n- {id: node-2}\n": "one list of nodes in one file",
	} {
		_, err := ParseNodes("nodes.yaml", []byte(text))
		var fault *Error
		if !errors.As(err, &fault) {
			t.Fatalf("%q: %v", text, err)
		}
		if !strings.Contains(fault.Fix, fix) || strings.Contains(fault.Fix, "pool") || strings.Contains(fault.Fix, "topology in one") {
			t.Errorf("%q: %v", text, fault)
		}
	}
}
