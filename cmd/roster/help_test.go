package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"roster/cmd/internal/table"
)

func TestNoHelpIsWiderThan100Columns(t *testing.T) {
	var out strings.Builder
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		out.Reset()
		cmd.InitDefaultHelpFlag()
		must(cmd.Help())
		for line := range strings.SplitSeq(out.String(), "\n") {
			if width := table.Width(line); width > 100 {
				t.Errorf("%s: %d columns: %s", cmd.CommandPath(), width, line)
			}
		}
		for _, below := range cmd.Commands() {
			check(below)
		}
	}
	root := newRoot(&shell{out: &out})
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	check(root)
}
