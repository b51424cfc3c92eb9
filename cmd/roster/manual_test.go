package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/manual"
)

var (
	// codeSpan finds code in a line of prose.
	codeSpan = regexp.MustCompile("`[^`]+`")
	// rosterCall finds the arguments of a call, up to the end of the shell's command. The word
	// must begin a command, or follow a program such as sudo or ssh.
	rosterCall = regexp.MustCompile("(?m)(?:^\\s*(?:\\$ )?|[`(]|[;&|] |sudo |ssh \\S+ |go run \\./cmd/|bin/|\\./)roster ([^\n`|;&#)>]*)")
	quoted     = regexp.MustCompile(`"[^"\n]*"|'[^'\n]*'`)
	plainWord  = regexp.MustCompile(`^[a-z][a-z-]*$`)
)

func TestEachCommandLineInTheManualHasVerbsAndFlagsThatExist(t *testing.T) {
	checked := 0
	for _, p := range manual.Pages(t, "../..") {
		var code []manual.Line
		for _, line := range p.Prose {
			for _, span := range codeSpan.FindAllString(line.Text, -1) {
				code = append(code, manual.Line{Number: line.Number, Text: span})
			}
		}
		for _, b := range p.Blocks {
			if b.Language == "sh" || b.Language == "console" {
				code = append(code, b.Line)
			}
		}
		for _, line := range code {
			text := quoted.ReplaceAllString(strings.ReplaceAll(line.Text, "\\\n", " "), "TEXT")
			for _, call := range rosterCall.FindAllStringSubmatch(text, -1) {
				if err := checkCommandLine(strings.Fields(call[1])); err != nil {
					t.Errorf("%s:%d: roster %s: %v", p.Path, line.Number, call[1], err)
				}
				checked++
			}
		}
	}
	if checked < 300 || checkCommandLine([]string{"node", "drain", "--deadlin=1m"}) == nil || checkCommandLine([]string{"node", "drains"}) == nil {
		t.Errorf("the check does not work: it found %d command lines", checked)
	}
}

// The file has the arguments of each call in the manual of that release, and each command with all its flags.
func TestTheCommandLinesOfTheLastReleaseHaveVerbsAndFlagsThatExist(t *testing.T) {
	text, err := os.ReadFile("testdata/commands-0.5.0.txt")
	if err != nil || len(text) == 0 {
		t.Fatalf("the list is missing or empty: %v", err)
	}
	for line := range strings.Lines(string(text)) {
		if err := checkCommandLine(strings.Fields(line)); err != nil {
			t.Errorf("roster %s: %v", strings.TrimSpace(line), err)
		}
	}
}

// checkCommandLine returns an error for an unknown verb or flag. Arguments may be placeholders.
func checkCommandLine(words []string) error {
	root := newRoot(newShell())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	cmd, rest, err := root.Find(words)
	if err != nil {
		return err
	}
	if cmd.HasSubCommands() && !strings.Contains(cmd.Use, " ") && len(rest) > 0 && plainWord.MatchString(rest[0]) {
		return fmt.Errorf("%s has no verb %s", cmd.CommandPath(), rest[0])
	}
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	cmd.Flags().AddFlagSet(cmd.InheritedFlags())
	for _, word := range rest {
		name, _, _ := strings.Cut(strings.Trim(word, "[]"), "=")
		long, isLong := strings.CutPrefix(name, "--")
		switch {
		case name == "--":
			return nil
		case isLong && cmd.Flags().Lookup(long) == nil, !isLong && len(name) > 1 && name[0] == '-' && cmd.Flags().ShorthandLookup(name[1:2]) == nil:
			return fmt.Errorf("%s has no flag %s", cmd.CommandPath(), name)
		}
	}
	return nil
}
