package main

import (
	"slices"
	"strings"
	"testing"

	"roster/cmd/internal/table"
)

func TestEveryCommandIsInOneGroupOfTheHelp(t *testing.T) {
	t.Parallel()
	root := newRoot(newShell())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	var commands []string
	for _, cmd := range root.Commands() {
		if !cmd.Hidden {
			commands = append(commands, cmd.Name())
		}
	}
	grouped := slices.Clone(firstCommands)
	for _, task := range tasks {
		grouped = append(grouped, task.commands...)
	}
	slices.Sort(commands)
	slices.Sort(grouped)
	if !slices.Equal(commands, grouped) {
		t.Errorf("the commands are\n%v\nbut help.go has\n%v", commands, grouped)
	}
}

func TestTheCommandsOfTheHelpFitOneScreen(t *testing.T) {
	t.Parallel()
	commands, _, _ := strings.Cut(rootHelp(newRoot(newShell())), "\n\nFlags of every command:")
	lines := strings.Split(commands, "\n")
	if len(lines) > 24 {
		t.Errorf("the help has %d lines before its flags", len(lines))
	}
	for _, line := range lines {
		if table.Width(line) > 80 {
			t.Errorf("this line has %d columns: %s", table.Width(line), line)
		}
	}
}
