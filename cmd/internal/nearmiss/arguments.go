package nearmiss

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"roster/fsm/topology"
)

// fit returns the arguments with which the command of a guess accepts the rest of the line. A word that
// is too many may be the value of a flag, as in `roster endpoint list imap`.
func fit(tree Tree, g guess) (rest []string, ok bool) {
	if accepts(tree, g.command, g.rest) {
		return g.rest, true
	}
	words := wordsIn(g.command, g.rest)
	if len(words) == 0 {
		return nil, false
	}
	last := words[len(words)-1]
	rest = slices.Insert(slices.Clone(g.rest), last, flagFor(g.rest[last]))
	return rest, accepts(tree, g.command, rest)
}

// flagFor returns the flag that usually takes such a value.
func flagFor(value string) string {
	switch {
	case slices.Contains(topology.KnownServices(), value):
		return "--service"
	case slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(value)):
		return "--file"
	}
	return "--node"
}

// accepts reports whether a command knows the flags in args, and takes that many other arguments.
func accepts(tree Tree, like *cobra.Command, args []string) bool {
	command, _, err := tree().Find(pathOf(like))
	if err != nil {
		return false
	}
	command.InitDefaultHelpFlag()
	return command.ParseFlags(args) == nil && command.ValidateArgs(command.Flags().Args()) == nil
}
