package users

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// FencedNode stands for the node in the command `fence`.
const FencedNode = "{node}"

const (
	// adviseFenceTested is the code of a notice.
	adviseFenceTested = "FENCE_TESTED"
	// longestFenceOutput limits the output of a fence in the log and in `roster agent check`.
	longestFenceOutput = 4000
)

// runForNode runs `fence` or `fence_test`, and returns its output as one line.
func runForNode(ctx context.Context, c Config, spec daemon.Spec, words []string, node string) (string, error) {
	argv := slice.Map(words, func(word string) string { return strings.ReplaceAll(word, FencedNode, node) })
	output, err := command.Runner{Spec: spec, Within: c.FenceLimit()}.Output(ctx, argv) // Run would write to the daemon's log
	return diagnosis.OneLine(strings.Join(strings.Fields(output), " "), longestFenceOutput), err
}

// fenceCommand returns the function that runs such a command for a keeper, or nil without a command.
func fenceCommand(c Config, spec daemon.Spec, words []string) func(context.Context, string) error {
	if len(words) == 0 {
		return nil
	}
	return func(ctx context.Context, node string) error {
		output, err := runForNode(ctx, c, spec, words, node)
		if err == nil {
			return nil
		}
		c.Logger.Warn("a command of the fence has failed", "command", words[0], "host", node, "error", err, "output", output)
		// Fence agents can print their password, and every viewer reads this error.
		how := "could not run, or has not ended in time"
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			how = "has ended with " + exit.String()
		}
		return fmt.Errorf("%s %s; its output is in `journalctl -u roster-agent`", words[0], how)
	}
}

// inspectFence runs the test of the fence for each of some nodes.
func inspectFence(ctx context.Context, d watch.Daemon, c *filev1.DaemonCheck, place Config, nodes []string) {
	switch {
	case len(d.Host.Fence) == 0:
		return
	case len(d.Host.FenceTest) == 0:
		watch.Advise(c, reasons.FenceUntested, "Its fence is untested; fix: add `fence_test` to the agent's config")
		return
	case len(nodes) == 0:
		watch.Advise(c, reasons.FenceUntested, "Its fence is untested, since the agent knows no other node of its store.")
		return
	}
	faults := make([]string, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() {
			output, err := runForNode(ctx, place, d.Spec, d.Host.FenceTest, node)
			if err == nil {
				return
			}
			if !strings.Contains(err.Error(), output) {
				err = fmt.Errorf("%w (its whole output: %s)", err, output)
			}
			faults[i] = fmt.Sprintf("the fence for %s fails its test: %v; fix: repair the command, or the power switch of that host", node, err)
		})
	}
	wait.Wait()
	faults = slice.Filter(faults, func(fault string) bool { return fault != "" })
	c.Faults = append(c.Faults, faults...)
	if len(faults) == 0 {
		watch.Advise(c, adviseFenceTested, "Its fence passes its test for "+strings.Join(nodes, ", ")+".")
	}
}
