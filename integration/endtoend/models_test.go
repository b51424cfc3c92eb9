package endtoend

import (
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

func TestTheCommandsAndFilesOfChooseAModelWork(t *testing.T) {
	require.Long(t)
	t.Parallel()
	c := cluster.Dev(t, "--members", "1", "--model", "unified")
	files := map[string]string{"csv": "load.csv", "yaml": "mixed.yaml"}
	var printed string
	for _, block := range manual.Read(t, "../..", "docs/start/models.md").Blocks {
		switch block.Language {
		case "csv", "yaml":
			c.File(files[block.Language], block.Text)
		case "sh":
			result := c.Shell(withYes(block.Text))
			result.OK(t)
			printed = result.String()
		case "text":
			if err := manual.CompareOutput(block.Text, printed); err != nil {
				t.Error(err)
			}
			// Readers choose by these numbers, so they must be exact.
			if isWhole := !strings.Contains(block.Text, "…"); isWhole && !strings.Contains(printed, block.Text) {
				t.Errorf("line %d shows\n%s\nand the command prints\n%s", block.Number, block.Text, printed)
			}
		}
	}
	c.Settled(tourBound, "paired")
	if compared := c.CLI("topology", "compare").String(); !strings.Contains(compared, "paired (now)") {
		t.Errorf("after the change:\n%s", compared)
	}
}
