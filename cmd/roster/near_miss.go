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

// withGuesses adds the commands that a wrong command line may mean to its error. It runs none of them.
func withGuesses(err error, args []string) error {
	tree := func() *cobra.Command { return newRoot(newShell()) }
	var commands []string
	for _, guess := range nearmiss.Guess(tree, args) {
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
