package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/cmd/internal/output"
	"roster/proto/english"
)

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
func addFormatFlag(cmd *cobra.Command, flags *pflag.FlagSet, format *output.Format, words []string) {
	flags.VarP(choice{(*string)(format), words}, "output", "o", "output `format`: "+english.Or(words))
	offer(cmd, "output", words...)
}

// offer makes the shell complete a flag with these words.
func offer(cmd *cobra.Command, flag string, words ...string) {
	must(cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)))
}
