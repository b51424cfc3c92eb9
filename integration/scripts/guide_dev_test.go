package scripts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestTheGuideForScriptsWorksAgainstRosterDev(t *testing.T) {
	require.Long(t)
	require.ScriptTools(t)
	c := cluster.Dev(t, "--model", "unified")
	pasted := []string{c.DevNote("export ")}
	run(t, []string{"ROSTER_HTTP=" + c.DevNote("HTTP API: ")}, "examples/curl.sh", "node-1").ok(t)

	for i, language := range []string{"Shell", "Python", "Go"} {
		r := newReader(t, pasted, language, "mail-3", "node-3")
		cluster.Until(t, stepBound, "all nodes serve", func() error {
			if got := r.start("Read the status").wait().ok(t).stdout; !strings.Contains(got, "imap: 10 ready") {
				return fmt.Errorf("%s: got %q", language, got)
			}
			return nil
		})
		r.startShell(". ./env; roster topology get | sed 's/^name:.*/name: " + language + "/' > mail.yaml").wait().ok(t)
		must(t, r.start("Apply a topology").prints(fmt.Sprintln("revision", i+2)))

		must(t, r.start("Drain a node and wait").prints(r.block("Drain a node and wait", "text")))
		r.start("Give the node back").wait().ok(t)

		follower := r.start("Follow endpoints")
		cluster.Until(t, stepBound, "the script lists all nodes", func() error {
			follower.mustRun()
			if got := follower.output().stdout; !regexp.MustCompile(`imap:( \S+){10}\n$`).MatchString(got) {
				return fmt.Errorf("%s: got %q", language, got)
			}
			return nil
		})
	}
}
