// Package clidoc creates the command-line reference as Markdown or as manual pages from a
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

// Topic is the key of an annotation. A group that has it explains a topic, and the value is
// the heading of its section.
const Topic = "topic"

// Markdown returns the reference of a command tree. It has one section for each
// command that can run, and for each group that explains something, sorted by name.
func Markdown(root *cobra.Command) []byte {
	// The reference includes the commands that cobra adds when it runs.
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()

	var out strings.Builder
	fmt.Fprintf(&out, "# Command line\n\n")
	fmt.Fprintf(&out, "[How Roster works](../start/concepts.md) explains words such as *slot* and *floor*.\nTo update this page, run `go test ./cmd/roster -run CLIReference -update`.\n\n")
	about, codes, _ := strings.Cut(root.Long, "Exit codes:")
	prose(&out, about)
	out.WriteString("| command | what it does |\n|---|---|\n")
	walk(root, func(cmd *cobra.Command) {
		fmt.Fprintf(&out, "| [`%s`](#%s) | %s |\n", cmd.CommandPath(), anchor(heading(cmd)), cmd.Short)
	})
	out.WriteString("\n## Exit codes\n\n")
	prose(&out, codes)
	out.WriteString("## Flags of every command\n\n")
	flags(&out, root.PersistentFlags())
	walk(root, func(cmd *cobra.Command) { section(&out, cmd) })
	return []byte(strings.TrimRight(strings.ReplaceAll(out.String(), "\n\n\n", "\n\n"), "\n") + "\n")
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

func heading(cmd *cobra.Command) string {
	return cmp.Or(cmd.Annotations[Topic], cmd.CommandPath())
}

func section(out *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(out, "\n## %s\n\n", heading(cmd))
	long := cmp.Or(cmd.Long, cmd.Short+".")
	prose(out, long)
	if onlyGroups(cmd) {
		return
	}
	out.WriteString("Usage:\n\n")
	fence(out, "text", strings.TrimSuffix(cmd.UseLine(), " [flags]"), "")
	if cmd.Example != "" {
		out.WriteString("For example:\n\n")
		fence(out, "sh", cmd.Example, "  ")
	}
	flags(out, cmd.LocalNonPersistentFlags())
}

// yamlKey matches an indented paragraph that begins with a key of a YAML file.
var yamlKey = regexp.MustCompile(`^    [a-z_]+:\s`)

// prose writes a help text. Its indented paragraphs become code blocks. Only cobra's own
// texts indent with tabs, and do so for shell commands.
func prose(out *strings.Builder, text string) {
	for paragraph := range strings.SplitSeq(strings.Trim(text, "\n"), "\n\n") {
		switch {
		case strings.HasPrefix(paragraph, "\t"):
			fence(out, "sh", paragraph, "\t")
		case yamlKey.MatchString(paragraph):
			fence(out, "yaml", paragraph, "    ")
		case strings.HasPrefix(paragraph, "    "):
			fence(out, "text", paragraph, "    ")
		default:
			out.WriteString(paragraph + "\n\n")
		}
	}
}

// fence writes a code block, and removes the indent from each line.
func fence(out *strings.Builder, language, code, indent string) {
	out.WriteString("```" + language + "\n")
	for line := range strings.SplitSeq(strings.Trim(code, "\n"), "\n") {
		out.WriteString(strings.TrimPrefix(line, indent) + "\n")
	}
	out.WriteString("```\n\n")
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
