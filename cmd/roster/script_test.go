package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"roster/client/jsonform"
	"roster/integration/rig/await"
	"roster/integration/rig/fakemember"
	"roster/integration/rig/golden"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) {
	testscript.Main(ownHome{m}, map[string]func(){"roster": main})
}

// ownHome keeps what `roster init` remembers out of the real user's home.
type ownHome struct{ *testing.M }

func (m ownHome) Run() int {
	dir, err := os.MkdirTemp("", "roster-config")
	must(err)
	defer func() { must(os.RemoveAll(dir)) }()
	must(os.Setenv("XDG_CONFIG_HOME", dir))
	return m.M.Run()
}

// The scripts in testdata/script run the commands with simulated members.
func TestVerbs(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:           "testdata/script",
		UpdateScripts: golden.Updating(),
		Setup: func(env *testscript.Env) error {
			env.Setenv("TZ", "UTC")
			env.Setenv("XDG_CONFIG_HOME", filepath.Join(env.WorkDir, "config"))
			for _, name := range []string{"ROSTER_CONTEXT", "ROSTER_MEMBERS", "ROSTER_CA", "ROSTER_CERT", "ROSTER_KEY"} {
				env.Setenv(name, "")
			}
			member := fakemember.Start(env.T().(testing.TB))
			env.Values[memberKey{}] = member
			env.Setenv("MEMBER", member.Address)
			// ALIAS is another address of the same member.
			env.Setenv("ALIAS", strings.Replace(member.Address, "127.0.0.1", "localhost", 1))
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"code":    code,
			"error":   failsWithJSON,
			"healthy": healthy,
			"answer":  answer,
			"refuse":  refuse,
			"hang":    hang,
			"members": members,
			"calls":   calls,
			"arrived": arrived,
			"sameid":  sameID,
			"saves":   saves,
			"expand":  expand,
		},
	})
}

// members makes each later answer name its arguments as the addresses of all members.
func members(ts *testscript.TestScript, _ bool, args []string) { member(ts).NameMembers(args...) }

type memberKey struct{}

func member(ts *testscript.TestScript) *fakemember.Member {
	return ts.Value(memberKey{}).(*fakemember.Member)
}

// code N COMMAND… runs a command and checks that its exit code is N.
func code(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		got = failed.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// healthy sets the answers of a healthy cluster, and makes commands use this
// member.
func healthy(ts *testscript.TestScript, _ bool, _ []string) {
	member(ts).Healthy()
	ts.Setenv("ROSTER_MEMBERS", member(ts).Address)
}

// answer METHOD FILE… sets the responses of a method. Each call gets the next
// one.
func answer(ts *testscript.TestScript, _ bool, args []string) {
	m := member(ts)
	m.Answer(args[0])
	for _, file := range args[1:] {
		response, err := fakemember.ResponseOf(args[0], []byte(ts.ReadFile(file)))
		ts.Check(err)
		m.Add(args[0], response)
	}
}

// refuse METHOD CODE REASON MESSAGE [FILE…] makes a method fail. If there are
// files, only the first call fails, and the next ones get the files' responses.
func refuse(ts *testscript.TestScript, _ bool, args []string) {
	grpcCode, err := fakemember.Code(args[1])
	ts.Check(err)
	member(ts).Refuse(args[0], grpcCode, args[2], args[3])
	for _, file := range args[4:] {
		response, err := fakemember.ResponseOf(args[0], []byte(ts.ReadFile(file)))
		ts.Check(err)
		member(ts).Add(args[0], response)
	}
}

// expand FILE replaces the variables in a file with their values.
func expand(ts *testscript.TestScript, _ bool, args []string) {
	path := ts.MkAbs(args[0])
	ts.Check(os.WriteFile(path, []byte(os.Expand(ts.ReadFile(path), ts.Getenv)), 0o600))
}

func hang(ts *testscript.TestScript, _ bool, args []string) { member(ts).Hang(args[0]) }

// calls METHOD prints the number of received requests, and each of them as a
// line of JSON.
func calls(ts *testscript.TestScript, _ bool, args []string) {
	all := member(ts).Calls(args[0])
	fmt.Fprintf(ts.Stdout(), "%d calls\n", len(all))
	for _, call := range all {
		text, err := jsonform.MarshalCompact(call.Request)
		ts.Check(err)
		fmt.Fprintf(ts.Stdout(), "%s\n", bytes.TrimSpace(text))
	}
}

// arrived METHOD N waits until N requests have arrived.
func arrived(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[1])
	ts.Check(err)
	ts.Check(await.Holds(20*time.Second, 5*time.Millisecond, func() error {
		if calls := len(member(ts).Calls(args[0])); calls < want {
			return fmt.Errorf("%d calls of %s came, not %d", calls, args[0], want)
		}
		return nil
	}))
}

// sameID METHOD ID FILE checks that all JoinMember requests had the id in the
// file ID, and that FILE has it too.
func sameID(ts *testscript.TestScript, _ bool, args []string) {
	id := strings.TrimSpace(ts.ReadFile(args[1]))
	for _, call := range member(ts).Calls(args[0]) {
		if got := call.Request.(*v1.JoinMemberRequest).GetMember().GetId(); got != id {
			ts.Fatalf("member joined as %s, its id is %s", got, id)
		}
	}
	if !strings.Contains(ts.ReadFile(args[2]), id) {
		ts.Fatalf("%s has not id %s", args[2], id)
	}
}

// saves BYTES makes SaveSnapshot answer with that many bytes of a real
// snapshot, or with all of it, and writes the same bytes to state.snapshot.
func saves(ts *testscript.TestScript, _ bool, args []string) {
	whole, err := os.ReadFile(snapshotFile)
	ts.Check(err)
	if args[0] != "all" {
		most, err := strconv.Atoi(args[0])
		ts.Check(err)
		whole = whole[:most]
	}
	m := member(ts)
	m.Answer("SaveSnapshot")
	for piece := range slices.Chunk(whole, 1000) {
		m.Add("SaveSnapshot", &v1.SaveSnapshotResponse{Data: piece, Index: 61})
	}
	ts.Check(os.WriteFile(ts.MkAbs("state.snapshot"), whole, 0o600))
}

// snapshotFile is a snapshot that every version must be able to read.
var snapshotFile, _ = filepath.Abs("../../fsm/testdata/golden/schema1.snap")
