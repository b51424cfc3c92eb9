package main

import (
	"strings"
	"testing"

	"roster/cmd/internal/view"
)

// refused returns the error of a wrong command line. No member runs, so a command that began would say so.
func refused(t *testing.T, line string) string {
	t.Helper()
	var out, errors strings.Builder
	sh := &shell{in: strings.NewReader(""), out: &out, err: &errors, format: view.AsTable}
	if code := sh.execute(t.Context(), strings.Fields(line)); code != 1 || out.Len() > 0 {
		t.Errorf("roster %s exits with %d, and prints %q", line, code, out.String())
	}
	return errors.String()
}

func TestANearMissNamesTheCommandThatWasMeant(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"drain mail-1":                  "`roster node drain`",
		"--timeout 5s drain mail-1":     "`roster node drain`",
		"cordon":                        "`roster node cordon`",
		"apply -f x":                    "`roster topology apply`",
		"aply -f x":                     "`roster topology apply`",
		"nodes":                         "`roster node get` or `roster node list`",
		"list nodes":                    "`roster node list` or `roster node get`",
		"nodes list":                    "`roster node list` or `roster node get`",
		"member ls":                     "`roster member list` or `roster certs member`",
		"status --wach":                 "`--watch`",
		"get node mail-1":               "`roster node get` or `roster node list`",
		"plan -f x":                     "`roster plan list` or `roster plan show` or `roster topology plan`",
		"topology validate -f x":        "`roster topology plan`",
		"remove mail-1":                 "`roster member remove` or `roster node remove`",
		"agent jion roster-agent-AbCd0": "`roster agent join`",

		// Verbs that Roster has under another name.
		"maintenance list":   "`roster maintenance status`",
		"maintenance cancel": "`roster maintenance abort`",
		"maintenance start":  "`roster maintenance run`",
		"node status":        "`roster node get` or `roster node list`",
		"token delete abc":   "`roster token revoke`",
		"user add ann":       "`roster user create`",

		// Nouns that have no command.
		"service list":     "`roster endpoint list` or `roster status`",
		"pool list":        "`roster explain` or `roster topology get`",
		"health":           "`roster status`",
		"logs":             "`roster event list`",
		"node logs mail-1": "`roster event list`",
		"member add":       "`roster join`",
		"node add":         "`roster agent join`",

		// kubectl
		"get services":            "`roster endpoint list` or `roster status`",
		"describe node mail-1":    "`roster node get` or `roster node list`",
		"label node mail-1":       "`roster node update`",
		"cluster-info":            "`roster status`",
		"rollout undo":            "`roster rollout abort`",
		"config use-context mail": "`roster context use`",

		// nomad
		"server members": "`roster member list`",
		"job status":     "`roster status`",
		"alloc status":   "`roster assignment list`",

		// patronictl
		"list":        "`roster status`",
		"switchover":  "`roster member transfer`",
		"show-config": "`roster topology get`",

		// systemctl
		"stop mail-1":    "`roster maintenance abort` or `roster node drain` or `roster rollout abort`",
		"restart mail-1": "`roster node retry`",
		"disable mail-1": "`roster node cordon`",
		"list-units":     "`roster status`",
	} {
		if got := refused(t, line); !strings.HasSuffix(got, "did you mean "+want+"?\n") {
			t.Errorf("roster %s says %q, and does not name %s", line, got, want)
		}
	}
}

func TestALineThatResemblesNoOtherCommandGetsNoGuess(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"frobnicate", "status now", "status --wide", "status --check --watch", "node get", "node drain a b", "- -", "x --"} {
		if got := refused(t, line); strings.Contains(got, "did you mean") {
			t.Errorf("roster %s says %q", line, got)
		}
	}
}

func TestAGuessDoesNotLeadToAnUnrelatedCommand(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"user delete ann", "agent restart"} {
		if got := refused(t, line); strings.Contains(got, "did you mean") {
			t.Errorf("roster %s says %q", line, got)
		}
	}
}

func TestEachCommandWithOtherNamesExists(t *testing.T) {
	t.Parallel()
	root := newRoot(newShell())
	for path := range otherNames {
		if _, rest, err := root.Find(strings.Fields(path)); err != nil || len(rest) > 0 {
			t.Errorf("otherNames has %q, which is not a command", path)
		}
	}
}

func TestANearMissIsWrongUsageInJSON(t *testing.T) {
	t.Parallel()
	got := refused(t, "drain mail-1 -o json")
	if !strings.Contains(got, `"USAGE"`) || !strings.Contains(got, "roster node drain") {
		t.Errorf("the error is %s", got)
	}
}
