package nearmiss

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/proto/spelling"
)

// The distances between what was typed and the name of a command.
const (
	same      = 0
	leftOut   = 1 // a name of the command was not typed, as "node" in `roster drain`
	synonym   = 2
	alsoReads = 3 // both words are verbs that only read, as "list" and "status"
	misspelt  = 4
	ignored   = 5 // a typed name does not belong to the command, as "member" in `roster member drain`
	inHelp    = 6 // the word begins the command's summary
)

// synonyms has words of other programs, with the names that Roster has for them.
var synonyms = map[string][]string{
	"ls": {"list"}, "show": {"get", "status"}, "describe": {"get"}, "get": {"show", "list"},
	"rm": {"remove", "revoke"}, "delete": {"remove", "revoke"}, "add": {"create"},
	"cancel": {"abort", "reject"}, "stop": {"abort", "drain"}, "reboot": {"drain"},
	"start": {"run", "enable"}, "restart": {"retry"}, "edit": {"apply", "update"}, "label": {"update"},
	"enable": {"uncordon"}, "disable": {"cordon"}, "off": {"exit"},
}

// readers are the subcommands that the name of a group may mean by itself, as in `roster nodes`.
var readers = []string{"list", "get", "show", "status"}

// reads reports whether a word asks to show something. Programs differ in the verb that they use for that.
func reads(word string) bool {
	return slices.Contains(readers, word) || slices.Contains([]string{"ls", "describe", "info"}, word)
}

// isVerb reports whether a word is a usual verb of commands, and so hardly the name of a node.
func isVerb(word string) bool { return reads(word) || synonyms[word] != nil }

// isSuggestedFor reports whether words are one of the phrases in the SuggestFor of a command. Their order
// and a plural do not matter. Neither does a further verb that reads: "service" also stands for `get services`.
func isSuggestedFor(command *cobra.Command, words []string) bool {
	subject := slices.DeleteFunc(slices.Clone(words), reads)
	return slices.ContainsFunc(command.SuggestFor, func(phrase string) bool {
		known := normalized(strings.Fields(phrase))
		return slices.Equal(known, normalized(words)) || slices.Equal(known, normalized(subject))
	})
}

// normalized returns words in lower case, in the singular, and sorted.
func normalized(words []string) (all []string) {
	for _, word := range words {
		all = append(all, strings.TrimSuffix(strings.ToLower(word), "s"))
	}
	slices.Sort(all)
	return all
}

// distanceTo compares a command with the known words of a line and its first unknown words, in any order.
func distanceTo(command *cobra.Command, typed line, unknown int) (distance int, ok bool) {
	if unknown > 0 && isSuggestedFor(command, slices.Concat(pathOf(typed.found), typed.firstWords(unknown))) {
		return same, true
	}
	unnamed := withParents(command)
	for _, word := range typed.firstWords(unknown) {
		i, d := nearestIn(unnamed, word)
		if i < 0 {
			return 0, false
		}
		distance += d
		unnamed = slices.Delete(unnamed, i, i+1)
	}
	isExact := distance == same
	for _, name := range pathOf(typed.found) {
		i := slices.IndexFunc(unnamed, func(c *cobra.Command) bool { return c.Name() == name })
		switch {
		case i >= 0:
			unnamed = slices.Delete(unnamed, i, i+1)
		case unknown == 0, !IsGroup(typed.found):
			return 0, false
		case !isExact: // two guesses in one line would turn `roster user delete ann` into `roster node remove ann`
			return 0, false
		default:
			distance += ignored
		}
	}
	isNamed := !slices.Contains(unnamed, command)
	readsItsGroup := len(unnamed) == 1 && command.Parent().HasParent() && slices.Contains(readers, command.Name())
	return distance + leftOut*len(unnamed), isNamed || readsItsGroup
}

// withParents returns a command and the groups above it, without the root.
func withParents(command *cobra.Command) (all []*cobra.Command) {
	for ; command.HasParent(); command = command.Parent() {
		all = append(all, command)
	}
	return all
}

// nearestIn returns the place of the command that a word resembles most, or -1.
func nearestIn(commands []*cobra.Command, word string) (place, distance int) {
	place = -1
	for i, command := range commands {
		if d, ok := resemblance(command, strings.ToLower(word)); ok && (place < 0 || d < distance) {
			place, distance = i, d
		}
	}
	return place, distance
}

func resemblance(command *cobra.Command, word string) (distance int, ok bool) {
	const shortestGuessed = 3 // shorter words resemble too many names
	name := command.Name()
	_, isMisspelt := spelling.Nearest(word, []string{name})
	verb, _, _ := strings.Cut(command.Short, " ")
	switch {
	case word == name:
		return same, true
	case word == name+"s", word+"s" == name:
		return synonym, true
	case slices.Contains(synonyms[word], name), slices.Contains(command.SuggestFor, word):
		return synonym, true
	case reads(word) && slices.Contains(readers, name):
		return alsoReads, true
	case len(word) >= shortestGuessed && (isMisspelt || strings.HasPrefix(name, word)):
		return misspelt, true
	case strings.EqualFold(word, verb):
		return inHelp, true
	}
	return 0, false
}
