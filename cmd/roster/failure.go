package main

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/proto/readable"
	"roster/proto/reasons"
)

// execute runs a command line, prints its error, and returns its exit code.
func (sh *shell) execute(ctx context.Context, args []string) int {
	root := newRoot(sh)
	root.SetArgs(args)
	began := false
	beforeEachRun(root, func() { began = true })

	err := root.ExecuteContext(ctx)
	if err != nil && !began {
		// Only checks of the command line have run. They may have ended before they read -o.
		err = exit.Usage(err)
		sh.format = formatIn(args)
	}
	sh.printError(err)
	return exit.Code(err)
}

// beforeEachRun makes cmd and the commands below it call note before their work.
func beforeEachRun(cmd *cobra.Command, note func()) {
	if work := cmd.RunE; work != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			note()
			return work(cmd, args)
		}
	}
	for _, sub := range cmd.Commands() {
		beforeEachRun(sub, note)
	}
}

// formatIn returns the value of -o in a command line that may be wrong in other ways.
func formatIn(args []string) view.Format {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	flags.SetOutput(io.Discard)
	format := flags.StringP("output", "o", string(view.AsTable), "")
	_ = flags.Parse(args) // the caller already has an error for this line
	return view.Format(*format)
}

// printError writes the error with which a command ends, if it has a text. With -o json, it
// is one line of JSON, which also has the notes that were held back.
func (sh *shell) printError(err error) {
	if exit.Sentence(err) == "" {
		sh.releaseNotes()
		return
	}
	described := exit.Describe(err, sh.connect.Guessed())
	if sh.format == view.AsJSON {
		described.Notes = sh.notes.String()
		readable.Message(described)
		_ = view.PrintLine(sh.err, reasons.Filled(described)) // no stream is left for this error
		return
	}
	say(sh.err, "roster: %s", described.GetMessage())
}

// holdsNotes reports whether a script reads stderr, and expects only JSON there after an error.
func (sh *shell) holdsNotes() bool { return sh.format == view.AsJSON && !terminal.Is(sh.err) }

// noteStream returns the stream for warnings about a command that may still fail. They appear
// on stderr when the command ends, asks, or shows progress.
func (sh *shell) noteStream() io.Writer {
	if sh.holdsNotes() {
		return &sh.notes
	}
	return sh.err
}

// releaseNotes writes the notes that were held back.
func (sh *shell) releaseNotes() {
	if sh.notes.Len() > 0 {
		_, _ = io.WriteString(sh.err, sh.notes.String()) // as in say
		sh.notes = strings.Builder{}
	}
}
