// Package nearmiss finds the commands that a wrong command line may mean. It knows only the tree of
// commands, and must not know what a command does. It never runs one.
//
// There is one rule: the first words resemble the names of a command, and that command accepts the
// rest of the line. A command can have further names in its SuggestFor. Begin reading at [Guess].
package nearmiss

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// mostWords is the largest number of words that may be meant as the name of a command.
const mostWords = 2

// mostGuesses limits the answer. A longer list would not help.
const mostGuesses = 3

// Tree returns a new tree of commands. Each attempt needs its own, because flags keep their values.
type Tree func() *cobra.Command

// Guess returns the command lines that args may mean, each as its words. If only the name of a
// command fits, and not its arguments, the answer is the usage of that command.
func Guess(tree Tree, args []string) [][]string {
	root := tree()
	typed := readLine(root, args)
	var accepted, named []guess
	for _, g := range guessesFor(root, typed) {
		rest, fits := fit(tree, g)
		switch {
		case fits && g.command == typed.found && slices.Equal(rest, typed.rest):
			return nil // the command is right, and has refused something else
		case fits:
			g.rest = rest
			accepted = append(accepted, g)
		case g.used > 0:
			g.rest = strings.Fields(g.command.Use)[1:]
			named = append(named, g)
		}
	}
	if len(accepted) > 0 {
		return best(accepted)
	}
	return best(named)
}

// guess is a command that the typed words may mean.
type guess struct {
	command *cobra.Command
	// used is the number of unknown words that count as its name, and rest is what remains of the line.
	used int
	rest []string
	// distance grows with each difference between the typed words and its name.
	distance int
}

func guessesFor(root *cobra.Command, typed line) (all []guess) {
	for _, command := range commandsBelow(root) {
		for used := range min(len(typed.words), mostWords) + 1 {
			if used < len(typed.words) && isVerb(typed.rest[typed.words[used]]) {
				continue // the verb would become an argument, as in `roster certs agent restart`
			}
			if distance, ok := distanceTo(command, typed, used); ok {
				all = append(all, guess{command, used, typed.without(used), distance})
			}
		}
	}
	return all
}

// commandsBelow returns the commands that do something. Groups only print their help.
func commandsBelow(parent *cobra.Command) (all []*cobra.Command) {
	for _, command := range parent.Commands() {
		if command.Hidden {
			continue
		}
		if !IsGroup(command) {
			all = append(all, command)
		}
		all = append(all, commandsBelow(command)...)
	}
	return all
}

// best returns the lines of the guesses that explain most words, with the smallest distance.
func best(all []guess) (lines [][]string) {
	compare := func(a, b guess) int {
		if a.used != b.used {
			return b.used - a.used
		}
		return a.distance - b.distance
	}
	slices.SortStableFunc(all, compare)
	for _, g := range all {
		if compare(g, all[0]) == 0 && len(lines) < mostGuesses {
			lines = append(lines, slices.Concat(strings.Fields(g.command.CommandPath()), g.rest))
		}
	}
	return lines
}

const groupKey = "group"

// MarkGroup notes that a command only has subcommands.
func MarkGroup(command *cobra.Command) { command.Annotations = map[string]string{groupKey: "true"} }

// IsGroup reports whether MarkGroup has marked a command.
func IsGroup(command *cobra.Command) bool { return command.Annotations[groupKey] != "" }
