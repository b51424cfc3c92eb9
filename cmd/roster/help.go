package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/table"
)

// firstCommands are what a newcomer needs, in that order. `roster --help` begins with them.
var firstCommands = []string{"dev", "init", "join", "agent", "topology", "status", "node", "ui"}

// tasks has all other commands. Each task gets one line, so that the help fits on a screen.
var tasks = []struct {
	name     string
	commands []string
}{
	{"See what happens, and why", []string{"top", "event", "incident", "explain", "assignment"}},
	{"Test the setup, mail, or a failure", []string{"doctor", "verify", "survive", "simulate"}},
	{"Work on hosts", []string{"maintenance", "queue"}},
	{"Pause or approve changes", []string{"rollout", "plan", "freeze", "unfreeze", "safe-mode"}},
	{"Set up balancers and DNS", []string{"endpoint"}},
	{"Run and back up the members", []string{"server", "member"}},
	{"Give access to the cluster", []string{"token", "user", "context", "ca", "certs"}},
	{"Use this program", []string{"help", "completion", "version", "debug"}},
}

// shortenHelp makes the help of root group its commands by task. The help of the other commands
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
	first, others := table.New("", ""), table.New("", "")
	first.Indent, others.Indent = "  ", "  "
	for _, name := range firstCommands {
		cmd, _, err := root.Find([]string{name})
		must(err)
		first.Row(name, cmd.Short)
	}
	for _, task := range tasks {
		others.Row(task.name, strings.Join(task.commands, ", "))
	}
	about, codes, _ := strings.Cut(root.Long, "\n\n")
	return about + "\n\n" +
		"Start here:\n" + first.String() + "\n" +
		"More commands, by task:\n" + others.String() +
		"\"roster COMMAND --help\" explains a command.\n\n" +
		"Flags of every command:\n" + root.PersistentFlags().FlagUsagesWrapped(100) + "\n" +
		codes + "\n"
}
