package main

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"roster/cmd/internal/connect"
	"roster/fsm/placement"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// printNext ends a command's output with the next command. That has a line of its own, which is never wrapped.
func (sh *shell) printNext(when, command string) {
	sh.printProse("\n%s", when)
	sh.printLine("  %s", command)
}

var needsNoQuotes = regexp.MustCompile(`^[\w./@:=+-]+$`)

// shellWord returns text as one word for a shell.
func shellWord(text string) string {
	if needsNoQuotes.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// printActivateStep prints the command that activates the observing nodes, if there are any.
func printActivateStep(ctx context.Context, sh *shell, link *connect.Link) {
	response, _ := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{}) // status names this step too
	var ids []string
	for _, n := range response.GetNodes() {
		if node.Observes(n) {
			ids = append(ids, shellWord(n.GetId()))
		}
	}
	if len(ids) > 0 {
		slices.SortFunc(ids, placement.Compare)
		sh.printNext("Next, let Roster manage the nodes. Their agents need the rights of `roster agent enable --act`.",
			"roster node activate "+strings.Join(ids, " "))
	}
}
