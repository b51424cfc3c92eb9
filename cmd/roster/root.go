package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/cmd/internal/clidoc"
	"roster/cmd/internal/view"
	"roster/proto/atomicfile"
	"roster/proto/english"
)

// newRoot returns the command tree.
func newRoot(sh *shell) *cobra.Command {
	root := group("roster", "The control plane of a mail cluster",
		`Roster decides which node of a mail cluster serves which protocol. It moves
services when nodes fail and when you change the topology.

Exit codes:

    0  success
    1  error, refusal, wrong usage, or no member was reached
    2  with --detailed-exitcode: there are changes, or "roster survive" found a problem;
       for "roster node ok-to-stop": the answer is no; for "roster doctor": an item is open
    3  the time limit passed
    4  the members have no leader
    5  --wait ended early, because an operator must do something first
    6  the cluster has removed this member: do not start roster server again

"roster status --check" and "roster verify" have the exit codes of monitoring plugins instead.

With -o json, an error is one JSON object in the last line of standard error. It has the keys
code, reason, message and args.`,
		newStatus(sh), newTop(sh), newTopology(sh), newNode(sh), newQueue(sh), newAssignment(sh), newEndpoint(sh), newEvent(sh), newMember(sh),
		newIncident(sh), newRollout(sh), newMaintenance(sh), newSimulate(sh), newSurvive(sh), newDoctor(sh), newVerify(sh), newExplain(sh),
		newPlan(sh), newFreeze(sh), newUnfreeze(sh), newSafeMode(sh),
		newUI(sh), newDebug(sh), newDev(sh), newServer(sh),
		newAgent(sh), newInit(sh), newJoin(sh), newToken(sh), newCA(sh), newCerts(sh), newUser(sh), newContext(sh), newVersion(sh), newMan(),
	)
	refuseArguments(root)
	addWideToLists(root)
	shortenHelp(root)
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.SetFlagErrorFunc(explainFlagError)
	root.SetIn(sh.in)
	root.SetOut(sh.out)
	root.SetErr(sh.err)

	flags := root.PersistentFlags()
	sh.connect.AddTo(flags)
	addFormatFlag(root, flags, &sh.format, view.Formats())
	must(root.RegisterFlagCompletionFunc("context", completeContext))
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		sh.wide, _ = cmd.Flags().GetBool("wide") // false for a command without that flag
		return sh.connect.FromEnvironment(flags)
	}
	return root
}

// refuseArguments makes all commands below cmd refuse arguments, except those that take some.
func refuseArguments(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		if sub.Args == nil {
			sub.Args = arguments(0, 0)
		}
		refuseArguments(sub)
	}
}

// addWideToLists adds --wide to each command "list" below cmd.
func addWideToLists(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		if sub.Name() == "list" {
			sub.Flags().Bool("wide", false, "show all columns and rows; without this flag, the output on a terminal may leave some out")
		}
		addWideToLists(sub)
	}
}

// group returns a command that only has subcommands.
func group(use, short, long string, below ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Long:  long,
		Args:  checkSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },

		Annotations: map[string]string{groupKey: "true"},
	}
	cmd.AddCommand(below...)
	return cmd
}

const groupKey = "group"

func isGroup(cmd *cobra.Command) bool { return cmd.Annotations[groupKey] != "" }

// checkSubcommand returns an error for an unknown subcommand.
// Without it, cobra would show the group's help and exit with 0.
func checkSubcommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return fmt.Errorf("unknown command %q for `%s`\n  `%[2]s --help` lists the commands%s", args[0], cmd.CommandPath(), didYouMean(cmd, args))
}

// explainFlagError adds a fix. In `roster apply -f FILE`, the flag is unknown only because the command is.
func explainFlagError(cmd *cobra.Command, err error) error {
	err = fmt.Errorf("%w\n  `%s --help` lists the flags%s", err, cmd.CommandPath(), didYouMeanFlag(cmd, err))
	switch before := cmd.Flags().Args(); {
	case !isGroup(cmd):
		return err
	case len(before) > 0:
		return checkSubcommand(cmd, before)
	}
	return fmt.Errorf("%w%s", err, didYouMean(cmd, nil))
}

// arguments checks the number of arguments.
func arguments(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}
		what, guess := "it takes no arguments", ""
		switch {
		case len(args) < least:
			what = fmt.Sprintf("it needs %d, there are %d", least, len(args))
		case most > 0:
			what = fmt.Sprintf("it takes at most %d, there are %d", most, len(args))
		default:
			guess = didYouMean(cmd, args) // as in `roster agent jion`
		}
		return fmt.Errorf("wrong number of arguments: %s\n  usage: %s%s", what, cmd.UseLine(), guess)
	}
}

// checkFirst makes a command call check before it does anything, after its earlier checks.
func checkFirst(cmd *cobra.Command, check func() error) {
	before := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if before != nil {
			if err := before(cmd, args); err != nil {
				return err
			}
		}
		return check()
	}
}

// exclude makes a command fail if more than one of these flags is given.
func exclude(cmd *cobra.Command, names ...string) {
	checkFirst(cmd, func() error {
		if given := givenFlags(cmd, names...); len(given) > 1 {
			return fmt.Errorf("%s exclude each other: leave one out", strings.Join(given, " and "))
		}
		return nil
	})
}

// givenFlags returns those of the flags that the user gave, each with its dashes.
func givenFlags(cmd *cobra.Command, names ...string) (given []string) {
	for _, name := range names {
		if cmd.Flags().Changed(name) {
			given = append(given, "--"+name)
		}
	}
	return given
}

// must panics if the definition of a command is wrong.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// newMan returns the command that writes the manual pages for packages.
func newMan() *cobra.Command {
	return &cobra.Command{
		Use:    "man DIR",
		Short:  "Write the manual pages to a folder",
		Args:   arguments(1, 1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			for name, page := range clidoc.ManPages(cmd.Root(), "Roster "+buildVersion()) {
				if err := atomicfile.Write(filepath.Join(args[0], name), []byte(page), 0o644); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// choice is a flag with a few valid values.
type choice struct {
	value *string
	words []string
}

func (c choice) String() string { return *c.value }
func (c choice) Type() string   { return "form" }

func (c choice) Set(text string) error {
	if !slices.Contains(c.words, text) {
		return fmt.Errorf("it is one of %s", strings.Join(c.words, ", "))
	}
	*c.value = text
	return nil
}

// addFormatFlag adds --output to flags, which belong to cmd.
func addFormatFlag(cmd *cobra.Command, flags *pflag.FlagSet, format *view.Format, words []string) {
	flags.VarP(choice{(*string)(format), words}, "output", "o", "output `format`: "+english.Or(words))
	offer(cmd, "output", words...)
}

// offer makes the shell complete a flag with these words.
func offer(cmd *cobra.Command, flag string, words ...string) {
	must(cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)))
}
