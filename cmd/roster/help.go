package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/table"
)

// everyDay has the commands with which `roster --help` begins.
var everyDay = []string{
	"status", "top", "event list", "node list", "node get", "node drain", "node undrain", "maintenance run",
	"topology plan", "topology apply", "freeze", "ui",
}

// shortenHelp makes the help of root begin with the usual commands. The help of the other commands
// only refers to the global flags.
func shortenHelp(root *cobra.Command) {
	const globalFlags = "Global Flags:\n{{.InheritedFlags.FlagUsages | trimTrailingWhitespaces}}"
	root.SetUsageTemplate(strings.NewReplacer(
		globalFlags, `"roster --help" lists the flags of every command, such as -o json and --member.`,
		".LocalFlags.FlagUsages", ".LocalFlags.FlagUsagesWrapped 100",
	).Replace(root.UsageTemplate()))
	usual := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd == root {
			fmt.Fprint(cmd.OutOrStdout(), rootHelp(root))
		} else {
			usual(cmd, args)
		}
	})
}

func rootHelp(root *cobra.Command) string {
	daily, others := table.New("", ""), table.New("", "")
	daily.Indent, others.Indent = "  ", "  "
	for _, path := range everyDay {
		cmd, _, err := root.Find(strings.Fields(path))
		must(err)
		daily.Row(path, cmd.Short)
	}
	for _, cmd := range root.Commands() {
		if cmd.IsAvailableCommand() && !slices.Contains(everyDay, cmd.Name()) {
			others.Row(cmd.Name(), cmd.Short)
		}
	}
	about, codes, _ := strings.Cut(root.Long, "\n\n")
	return fmt.Sprintf("%s\n\nEvery day:\n%s\nOther commands:\n%s\nFlags of every command:\n%s\n%s\n\"roster COMMAND --help\" explains a command.\n",
		about, daily, others, root.PersistentFlags().FlagUsagesWrapped(100), codes)
}
