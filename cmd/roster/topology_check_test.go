package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"roster/client/identity"
	"roster/cmd/internal/dev"
	"roster/cmd/internal/exit"
	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// devCluster has one member and four nodes, in the test's process.
type devCluster struct {
	*dev.Cluster
	t     *testing.T
	flags []string
}

const twoPools = "name: mail\npools: [{name: a, services: [imap], count: 2}, {name: b, services: [jmap], count: 1}]\n"

// startDevCluster returns when the nodes serve twoPools.
func startDevCluster(t *testing.T) *devCluster {
	t.Helper()
	nodes := topology.SampleNodes(4)
	started, err := dev.Start(t.Context(), dev.Options{Members: 1, Nodes: nodes, Dir: t.TempDir(), Version: "test"}, &v1.Topology{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(started.Close)
	c := &devCluster{started, t, []string{"--member", started.Addresses()[0], "--timeout", "60s"}}
	waitFor(t, func() bool { return strings.Count(c.ok("node", "list"), "\nnode-") == len(nodes) }, nil)
	waitFor(t, func() bool {
		_, err := verb(t, c.with("topology", "apply", "--yes", "--wait", "-f", c.file(twoPools))...)
		return err == nil
	}, nil)
	return c
}

func (c *devCluster) with(args ...string) []string { return slices.Concat(args, c.flags) }

func (c *devCluster) file(text string) string {
	return writeFile(c.t, filepath.Join(c.t.TempDir(), "file"), text)
}

func (c *devCluster) ok(args ...string) string {
	c.t.Helper()
	out, err := verb(c.t, c.with(args...)...)
	if err != nil {
		c.t.Fatalf("roster %s: %v", strings.Join(args, " "), err)
	}
	return out
}

var withoutSentence = cmpopts.IgnoreFields(jsonError{}, "Message")

func TestACheckFailsAsApplyDoes(t *testing.T) {
	t.Parallel()
	c := startDevCluster(t)
	const tooLarge = "name: mail\npools: [{name: a, services: [imap], count: 9}]\n"
	for _, row := range []struct{ file, flags, reason, needs string }{
		{tooLarge, "", "SHORTAGE", "allow_shortage,allow_end"},
		{tooLarge, "--allow-shortage --allow-stop", "NEEDS_ALLOW_END", "allow_end"},
		{twoPools + "survives: {zones: 1}\n", "--allow-stop --allow-shortage", "SURVIVES", ""},
		{twoPools + "pols: []\n", "", "BAD_TOPOLOGY", ""},
	} {
		args := c.with(append(strings.Fields(row.flags), "-f", c.file(row.file))...)
		_, checked := outcomeOf(t, append([]string{"topology", "plan", "--check"}, args...)...)
		_, applied := outcomeOf(t, append([]string{"topology", "apply", "--yes"}, args...)...)
		if applied.Reason != row.reason || applied.Args["needs"] != row.needs {
			t.Errorf("%+v: apply gives %+v", row, applied)
		}
		if diff := cmp.Diff(applied, checked, withoutSentence); diff != "" {
			t.Errorf("%+v: -apply +check\n%s", row, diff)
		}
	}

	_, stale := outcomeOf(t, c.with("topology", "apply", "--yes", "--expected-revision", "7", "-f", c.file(tooLarge))...)
	want := jsonError{Code: "aborted", Reason: reasons.StaleRevision, Args: map[string]string{"revision": "1", "expected": "7"}, ExitCode: exit.Failed}
	if diff := cmp.Diff(want, stale, withoutSentence); diff != "" {
		t.Error(diff)
	}

	allowed := []string{"--allow-shortage", "--allow-end", "jmap", "-f", c.file(tooLarge)}
	c.ok(append([]string{"topology", "plan", "--check"}, allowed...)...)
	c.ok(append([]string{"topology", "apply", "--yes"}, allowed...)...)
}

func TestPlanAndApplyAgreeAboutAComment(t *testing.T) {
	t.Parallel()
	c := startDevCluster(t)
	commented := "# Two pools.\n" + twoPools
	file := c.file(commented)
	for _, want := range []int{exit.Changes, exit.OK} {
		out, planned := outcomeOf(t, c.with("topology", "plan", "--check", "--detailed-exitcode", "-f", file)...)
		var plan struct {
			Changes     []any
			TextChanged bool `json:"text_changed"`
		}
		if err := json.Unmarshal([]byte(out), &plan); err != nil || len(plan.Changes) > 0 || plan.TextChanged != (want == exit.Changes) {
			t.Errorf("the plan is %s, %v", out, err)
		}
		c.ok("topology", "diff", "--detailed-exitcode", "-f", file)
		_, applied := outcomeOf(t, c.with("topology", "apply", "--yes", "--detailed-exitcode", "-f", file)...)
		if planned.ExitCode != want || applied.ExitCode != want {
			t.Errorf("plan exits with %d and apply with %d, want %d", planned.ExitCode, applied.ExitCode, want)
		}
		if got := c.ok("topology", "get"); got != commented {
			t.Errorf("the cluster has %q", got)
		}
	}
}

func TestACheckFailsIfTheMembersAreTooOldForAKey(t *testing.T) {
	t.Parallel()
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.first.maxSchema = 4
	c.ok(c.first.with("init", "--cluster", "c", "--own-authority")...)
	c.start(c.first)
	c.until("the cluster has its schema", func() bool { return c.first.member.State().Cluster().GetSchema() == 4 })
	file := writeFile(t, filepath.Join(c.dir, "mail.yaml"), c.ok("topology", "preset", "unified", "--nodes", "1", "--rebalance-sessions"))
	admin := identity.In(c.adminDir())
	args := []string{"-f", file, "--member", c.first.address, "--ca", admin.CA, "--cert", admin.Cert, "--key", admin.Key, "--timeout", "1m"}

	_, checked := outcomeOf(t, append([]string{"topology", "plan", "--check"}, args...)...)
	_, applied := outcomeOf(t, append([]string{"topology", "apply", "--yes"}, args...)...)
	if diff := cmp.Diff(applied, checked, withoutSentence); diff != "" || checked.Reason != reasons.SchemaNotRead {
		t.Errorf("got %+v; -apply +check\n%s", checked, diff)
	}
}
