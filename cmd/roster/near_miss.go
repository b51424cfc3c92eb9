package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/nearmiss"
	"roster/internal/slice"
)

// otherNames has what users of other programs type for a command, if no synonym of a verb leads there.
// A noun also stands for its plural, and for itself with a verb that reads, as in `roster pool list`.
var otherNames = map[string][]string{
	"status":               {"health", "cluster", "cluster-info", "service", "job", "list", "ls", "is-active", "list-units"},
	"endpoint list":        {"service"},
	"topology get":         {"pool", "show-config"},
	"explain":              {"pool"},
	"event list":           {"log", "node log"},
	"assignment list":      {"pod", "alloc"},
	"node list":            {"agent status"},
	"top":                  {"top node", "pool"},
	"rollout status":       {"topology status"},
	"agent join":           {"node add"},
	"join":                 {"member add"},
	"member list":          {"server member"},
	"member transfer":      {"switchover"},
	"member snapshot save": {"backup"},
	"topology apply":       {"edit-config"},
	"context list":         {"config get-contexts"},
	"context use":          {"config use-context"},
}

// treeWithOtherNames returns the commands, each with its otherNames.
func treeWithOtherNames() *cobra.Command {
	root := newRoot(newShell())
	for path, names := range otherNames {
		cmd, _, err := root.Find(strings.Fields(path))
		must(err)
		cmd.SuggestFor = append(cmd.SuggestFor, names...)
	}
	return root
}

// withGuesses adds the commands that a wrong command line may mean to its error. It runs none of them.
func withGuesses(err error, args []string) error {
	var commands []string
	for _, guess := range nearmiss.Guess(treeWithOtherNames, args) {
		commands = append(commands, "`"+commandLine(guess, args)+"`")
	}
	if len(commands) == 0 {
		return err
	}
	return fmt.Errorf("%w\n  did you mean %s?", err, strings.Join(commands, " or "))
}

var joinToken = regexp.MustCompile(`^roster-(agent|member|viewer)-`)

// commandLine returns a guess as one can paste it. A token is left out, since errors end up in logs.
func commandLine(guess, typed []string) string {
	return strings.Join(slice.Map(guess, func(word string) string {
		switch {
		case joinToken.MatchString(word):
			return "TOKEN"
		case slices.Contains(typed, word):
			return shellWord(word)
		}
		return word
	}), " ")
}
