package main

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/proto/spelling"
)

// otherNames has what users of other programs type for a command, if no synonym of a verb leads there.
var otherNames = map[string][]string{
	"status":               {"health", "cluster", "cluster-info", "service", "job", "is-active", "list-units"},
	"endpoint list":        {"service"},
	"topology get":         {"pool", "show-config"},
	"explain":              {"pool"},
	"event list":           {"log", "node log"},
	"assignment list":      {"pod", "alloc"},
	"node list":            {"agent status"},
	"agent join":           {"node add"},
	"join":                 {"member add"},
	"member list":          {"server member"},
	"member transfer":      {"switchover"},
	"member snapshot save": {"backup"},
	"topology apply":       {"edit-config"},
	"context list":         {"config get-contexts"},
	"context use":          {"config use-context"},
}

// synonyms has the verbs of other programs, by the verb that Roster has for them.
var synonyms = map[string][]string{
	"remove": {"rm", "delete"}, "revoke": {"rm", "delete"}, "create": {"add"},
	"abort": {"cancel", "stop", "undo"}, "reject": {"cancel"}, "drain": {"stop", "reboot"},
	"run": {"start"}, "enable": {"start"}, "retry": {"restart"}, "apply": {"edit"}, "update": {"edit", "label"},
	"uncordon": {"enable"}, "cordon": {"disable"}, "exit": {"off"},
}

// readingVerbs all mean "show it". Programs differ in which one they use.
var readingVerbs = []string{"list", "ls", "get", "show", "status", "describe", "info"}

const (
	// longestPhrase is how many words of a line may be meant as the name of a command.
	longestPhrase = 3
	mostGuesses   = 3
)

// didYouMean returns a line for an error, with the commands that the words after a command may mean.
// It returns "" if there is none. It repeats no argument, since one may be a token.
func didYouMean(found *cobra.Command, args []string) string {
	var meant []string
	for _, cmd := range nearMisses(found, args) {
		if cmd != found {
			meant = append(meant, "`"+cmd.CommandPath()+"`")
		}
	}
	if len(meant) == 0 {
		return ""
	}
	return "\n  did you mean " + strings.Join(meant[:min(len(meant), mostGuesses)], " or ") + "?"
}

// didYouMeanFlag is like didYouMean, for an error about a flag that a command does not have.
func didYouMeanFlag(cmd *cobra.Command, err error) string {
	unknown, is := errors.AsType[*pflag.NotExistError](err)
	if !is {
		return ""
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if near, found := spelling.Nearest(unknown.GetSpecifiedName(), names); found {
		return "\n  did you mean `--" + near + "`?"
	}
	return ""
}

// nearMisses returns the commands that have the longest phrase with which a line begins.
func nearMisses(found *cobra.Command, args []string) []*cobra.Command {
	names := commandNames{byPhrase: map[string][]*cobra.Command{}, words: map[string]bool{}}
	names.addBelow(found.Root())
	typed := pathOf(found)
	// The name of a group alone would turn `roster user delete ann` into `roster user list`.
	shortest := len(typed) + min(len(args), 1)
	for _, arg := range args[:min(len(args), longestPhrase)] {
		typed = append(typed, names.corrected(arg))
	}
	for length := len(typed); length >= max(shortest, 1); length-- {
		if meant := names.byPhrase[phraseOf(typed[:length])]; meant != nil {
			return byLikeness(meant, typed)
		}
	}
	return nil
}

// byLikeness puts first the commands whose names have most of the typed words. Among those, the
// commands of the group that was typed come first.
func byLikeness(commands []*cobra.Command, typed []string) []*cobra.Command {
	likeness := func(cmd *cobra.Command) (points int) {
		path := pathOf(cmd)
		for _, word := range path {
			if slices.Contains(typed, word) {
				points += 2
			}
		}
		if path[0] == typed[0] {
			points++
		}
		return points
	}
	return slices.SortedStableFunc(slices.Values(commands), func(a, b *cobra.Command) int { return likeness(b) - likeness(a) })
}

func pathOf(cmd *cobra.Command) []string { return strings.Fields(cmd.CommandPath())[1:] }

// phraseOf returns the same text for words that differ only in their order, a plural, or a verb that
// reads. So `get nodes` and `node list` are one phrase.
func phraseOf(words []string) string {
	var kept []string
	for _, word := range words {
		if !slices.Contains(readingVerbs, word) {
			kept = append(kept, strings.TrimSuffix(word, "s"))
		}
	}
	slices.Sort(kept)
	return strings.Join(kept, " ")
}

// commandNames has all that people may type for the commands.
type commandNames struct {
	byPhrase map[string][]*cobra.Command
	words    map[string]bool
}

func (n commandNames) addBelow(group *cobra.Command) {
	for _, cmd := range group.Commands() {
		switch {
		case cmd.Hidden:
		case isGroup(cmd):
			n.addBelow(cmd)
		default:
			for _, verb := range slices.Concat([]string{cmd.Name()}, cmd.SuggestFor, synonyms[cmd.Name()]) {
				n.add(cmd, append(pathOf(group), verb))
				if !slices.Contains(readingVerbs, verb) {
					n.add(cmd, []string{verb}) // `roster drain` for `roster node drain`
				}
			}
			for _, name := range otherNames[strings.Join(pathOf(cmd), " ")] {
				n.add(cmd, strings.Fields(name))
			}
			n.addBelow(cmd)
		}
	}
}

func (n commandNames) add(cmd *cobra.Command, words []string) {
	if phrase := phraseOf(words); !slices.Contains(n.byPhrase[phrase], cmd) {
		n.byPhrase[phrase] = append(n.byPhrase[phrase], cmd)
	}
	for _, word := range words {
		n.words[word] = true
	}
}

// corrected returns the known word that an argument is meant to be, or else the argument.
func (n commandNames) corrected(arg string) string {
	arg = strings.ToLower(arg)
	if n.words[arg] || slices.Contains(readingVerbs, arg) {
		return arg
	}
	if near, found := spelling.Nearest(arg, slices.Sorted(maps.Keys(n.words))); found {
		return near
	}
	return arg
}
