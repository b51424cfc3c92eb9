package nearmiss

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// line is a command line, divided where the tree no longer knows its words.
type line struct {
	// found is the last command that exists.
	found *cobra.Command
	// rest has all other arguments, and words has the places of those that are no flags.
	rest  []string
	words []int
}

func readLine(root *cobra.Command, args []string) line {
	found, rest, _ := root.Find(args) // it finds the root at least
	return line{found: found, rest: rest, words: wordsIn(found, rest)}
}

func pathOf(command *cobra.Command) []string { return strings.Fields(command.CommandPath())[1:] }

// wordsIn returns the places of the arguments that are neither flags nor their values. It stops at an
// unknown flag, since that may have a value.
func wordsIn(command *cobra.Command, args []string) (places []int) {
	for i := 0; i < len(args); i++ {
		if args[i] == "-" || !strings.HasPrefix(args[i], "-") {
			places = append(places, i)
			continue
		}
		flag, hasValue := flagIn(command, args[i])
		if flag == nil {
			break
		}
		if !hasValue && flag.NoOptDefVal == "" {
			i++
		}
	}
	return places
}

// flagIn returns the flag that an argument names, or nil, and whether the argument includes its value.
func flagIn(command *cobra.Command, arg string) (flag *pflag.Flag, hasValue bool) {
	command.InheritedFlags() // adds the flags of its parents to Flags
	if long, isLong := strings.CutPrefix(arg, "--"); isLong {
		name, _, hasValue := strings.Cut(long, "=")
		return command.Flags().Lookup(name), hasValue
	}
	return command.Flags().ShorthandLookup(arg[1:2]), len(arg) > 2
}

// firstWords returns the first unknown words.
func (l line) firstWords(count int) (words []string) {
	for _, place := range l.words[:count] {
		words = append(words, l.rest[place])
	}
	return words
}

// without returns the rest of the line without its first unknown words.
func (l line) without(count int) (rest []string) {
	for i, arg := range l.rest {
		if !slices.Contains(l.words[:count], i) {
			rest = append(rest, arg)
		}
	}
	return rest
}
