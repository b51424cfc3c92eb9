package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/integration/rig/loopback"
)

// jsonError is an error as a script reads it.
type jsonError struct {
	Code, Reason, Message string
	Args                  map[string]string
	ExitCode              int `json:"exit_code"`
}

// error EXIT CODE REASON [NAME=VALUE…] -- ARGUMENT… runs roster without and with -o json.
// Both must fail in the same way, and the second must have only that error on stderr.
func failsWithJSON(ts *testscript.TestScript, _ bool, args []string) {
	dash := slices.Index(args, "--")
	command := slices.Concat([]string{args[0], "roster"}, args[dash+1:])
	code(ts, false, command)
	forPeople := ts.ReadFile("stderr")
	code(ts, false, append(command, "-o", "json"))
	var got jsonError
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stderr")), &got))
	if want := args[:3]; !slices.Equal([]string{fmt.Sprint(got.ExitCode), got.Code, got.Reason}, want) {
		ts.Fatalf("got %+v, want %v", got, want)
	}
	for _, pair := range args[3:dash] {
		if name, value, _ := strings.Cut(pair, "="); got.Args[name] != value {
			ts.Fatalf("the arguments %v lack %s", got.Args, pair)
		}
	}
	if !strings.HasSuffix(forPeople, "roster: "+got.Message+"\n") {
		ts.Fatalf("the message is %q, but people read %q", got.Message, forPeople)
	}
}

// outcomeOf runs a command with -o json in this process. It returns stdout, and the error if there is one.
func outcomeOf(t *testing.T, args ...string) (stdout string, failure jsonError) {
	t.Helper()
	var out, errs bytes.Buffer
	sh := &shell{in: strings.NewReader(""), out: &out, err: &errs, format: view.AsTable}
	code := sh.execute(t.Context(), slices.Concat(args, []string{"-o", "json"}))
	if code == exit.OK || code == exit.Changes {
		return out.String(), jsonError{ExitCode: code}
	}
	if err := json.Unmarshal(errs.Bytes(), &failure); err != nil || failure.ExitCode != code {
		t.Fatalf("roster %s: exit code %d, %v: %s", strings.Join(args, " "), code, err, &errs)
	}
	return out.String(), failure
}

func TestEveryCommandReportsAWrongFlagAsJSON(t *testing.T) {
	t.Parallel()
	var try func(cmd *cobra.Command, path []string)
	try = func(cmd *cobra.Command, path []string) {
		if _, got := outcomeOf(t, append(slices.Clone(path), "--no-such-flag")...); got.Reason != exit.WrongUsage {
			t.Errorf("%s: %+v", cmd.CommandPath(), got)
		}
		for _, sub := range cmd.Commands() {
			try(sub, append(slices.Clone(path), sub.Name()))
		}
	}
	try(newRoot(newShell()), nil)
}

func TestAnErrorNamesTheMembersThatWereNotReached(t *testing.T) {
	t.Parallel()
	closed := fmt.Sprintf("%s:%d", loopback.Host, loopback.Ports(t, 1)[0])
	_, got := outcomeOf(t, "node", "list", "--member", closed, "--timeout", "300ms")
	if got.Code != "unavailable" || got.Reason != exit.Unreachable || got.Args["members"] != closed || got.ExitCode != exit.Failed {
		t.Errorf("got %+v", got)
	}
}
