// Package clidoc creates the command-line reference as a Markdown page from a
// command tree. It must not know any command. It is pure: the same tree gives
// the same bytes.
package clidoc

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Markdown returns the reference of a command tree. It has one section for each
// command that can run, and for each group that explains something, sorted by name.
func Markdown(root *cobra.Command) []byte {
	// The reference includes the commands that cobra adds when it runs.
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()

	var out strings.Builder
	fmt.Fprintf(&out, "# Command line\n\n")
	fmt.Fprintf(&out, "[Terms](terms.md) explains words such as *slot* and *floor*. To update this page, run `go test ./cmd/roster -run CLIReference -update`.\n\n")
	prose(&out, root.Long)
	out.WriteString("| command | what it does |\n|---|---|\n")
	walk(root, func(cmd *cobra.Command) {
		fmt.Fprintf(&out, "| [`%s`](#%s) | %s |\n", cmd.CommandPath(), anchor(cmd.CommandPath()), cmd.Short)
	})
	out.WriteString("\n## Flags of every command\n\n")
	flags(&out, root.PersistentFlags())
	walk(root, func(cmd *cobra.Command) { section(&out, cmd) })
	return []byte(strings.TrimRight(out.String(), "\n") + "\n")
}

// walk calls visit for every command in the tree that has a section.
func walk(cmd *cobra.Command, visit func(*cobra.Command)) {
	for _, below := range cmd.Commands() {
		if below.Hidden || below.Name() == "help" {
			continue
		}
		if !onlyGroups(below) || below.Long != "" {
			visit(below)
		}
		walk(below, visit)
	}
}

// onlyGroups reports whether a command does nothing but group others.
func onlyGroups(cmd *cobra.Command) bool {
	return cmd.HasSubCommands() && !cmd.HasLocalFlags() && !strings.Contains(cmd.Use, " ")
}

func section(out *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(out, "\n## %s\n\n", cmd.CommandPath())
	long := cmp.Or(cmd.Long, cmd.Short+".")
	prose(out, long)
	if onlyGroups(cmd) {
		return
	}
	fmt.Fprintf(out, "Usage:\n\n    %s\n\n", strings.TrimSuffix(cmd.UseLine(), " [flags]"))
	if cmd.Example != "" {
		out.WriteString("For example:\n\n")
		for line := range strings.SplitSeq(strings.Trim(cmd.Example, "\n"), "\n") {
			out.WriteString("    " + strings.TrimPrefix(line, "  ") + "\n")
		}
		out.WriteByte('\n')
	}
	flags(out, cmd.LocalNonPersistentFlags())
}

// prose writes a paragraph of a command's help text.
func prose(out *strings.Builder, text string) {
	out.WriteString(strings.TrimSpace(text) + "\n\n")
}

func flags(out *strings.Builder, set *pflag.FlagSet) {
	var rows []string
	set.VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden || flag.Name == "help" {
			return
		}
		rows = append(rows, row(flag))
	})
	if len(rows) == 0 {
		return
	}
	out.WriteString("| flag | meaning |\n|---|---|\n" + strings.Join(rows, ""))
}

func row(flag *pflag.Flag) string {
	value, usage := pflag.UnquoteUsage(flag)
	name := "--" + flag.Name
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand + ", " + name
	}
	if value != "" {
		name += " " + strings.ToUpper(value)
	}
	if !slices.Contains(zeroValues, flag.DefValue) && !strings.Contains(usage, "default") {
		usage += " (default " + flag.DefValue + ")"
	}
	return fmt.Sprintf("| `%s` | %s |\n", name, strings.ReplaceAll(usage, "|", "\\|"))
}

// zeroValues are the defaults of flags that the page does not show.
var zeroValues = []string{"", "0", "0s", "false", "[]"}

var unwanted = regexp.MustCompile(`[^a-z0-9 -]`)

// anchor returns the link target that Markdown viewers give a heading.
func anchor(heading string) string {
	return strings.ReplaceAll(unwanted.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}
