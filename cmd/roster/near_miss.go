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
		if !isSameLine(guess, args) {
			commands = append(commands, "`"+commandLine(guess, args)+"`")
		}
	}
	if len(commands) == 0 {
		return err
	}
	return fmt.Errorf("%w\n  did you mean %s?", err, strings.Join(commands, " or "))
}

// isSameLine reports whether a guess only repeats what was typed, as when two flags exclude each other.
func isSameLine(guess, args []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(guess[1:])), slices.Sorted(slices.Values(args)))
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
