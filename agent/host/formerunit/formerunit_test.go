package formerunit_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"roster/agent/host/formerunit"
	"roster/agent/host/hosttool"
	"roster/agent/host/procfs"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

const name = "mail@east.service"

// server notes its start and each SIGHUP in a file.
const server = `#!/bin/sh
trap 'echo reloaded >>/srv/east/$$' HUP
trap exit TERM
echo started >/srv/east/$$
while :; do sleep 0.1; done
`

// host is a booted host whose unit runs the server.
type host struct {
	*testing.T
	unit *formerunit.Unit
}

// enter returns nil in the process that has booted the host.
func enter(t *testing.T) *host {
	t.Parallel()
	if !systemd.Enter(t) {
		return nil
	}
	h := &host{t, formerunit.Named(name)}
	h.write("/usr/local/bin/server", server)
	h.must(os.Chmod("/usr/local/bin/server", 0o755))
	h.write("/etc/mail.env", "FROM_FILE=unit\nOVERRIDDEN=unit\nUNWANTED=unit\n")
	h.write("/etc/systemd/system/other.service", "[Service]\nExecStart=/bin/sleep infinity\n")
	h.write("/etc/systemd/system/mail@.service", `[Unit]
Conflicts=other.service
[Service]
ExecStartPre=/bin/sh -c 'echo >>/srv/east/prepared'
ExecStart=/usr/local/bin/server
ExecReload=/bin/kill -HUP $MAINPID
Restart=always
EnvironmentFile=/etc/mail.env
UnsetEnvironment=ODD
User=nobody
ReadWritePaths=/srv/%i
`+systemd.Sandbox)
	h.write("/etc/systemd/system/"+name+".d/override.conf", "[Service]\nLimitNOFILE=3000\nSupplementaryGroups=mail \\\n  news\nOOMScoreAdjust=300\n")
	h.write("/etc/systemd/system/service.d/all.conf", "[Service]\nLimitNOFILE=2000\nLimitCORE=4096\n")
	h.run("install", "-d", "-o", "nobody", "/srv/east")
	h.run("systemctl", "start", name)
	h.notes(h.mainPID(), "started")
	return h
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *host) write(path, text string) {
	h.Helper()
	h.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)))
}

func (h *host) run(argv ...string) string {
	h.Helper()
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		h.Fatalf("%q: %v\n%s", argv, err, out)
	}
	return string(out)
}

func (h *host) mainPID() int {
	pid, _ := strconv.Atoi(hosttool.Unit(name, "MainPID")["MainPID"])
	return pid
}

func (h *host) eventually(want string, is func() string) {
	h.Helper()
	await.Within(h, time.Minute, 50*time.Millisecond, want, func() error {
		if got := is(); got != want {
			return fmt.Errorf("it is %q", got)
		}
		return nil
	})
}

// notes waits until a server has noted exactly these words.
func (h *host) notes(pid int, want string) {
	h.Helper()
	h.eventually(want, func() string {
		text, _ := os.ReadFile(fmt.Sprint("/srv/east/", pid))
		return strings.Join(strings.Fields(string(text)), " ")
	})
}

func (h *host) reaches(unit, state string) {
	h.Helper()
	h.eventually(state, func() string { return hosttool.Unit(unit, "SubState")["SubState"] })
}

// start runs a script in a copy of the unit, once a line has arrived at its pipe.
func (h *host) start(p formerunit.Process) (id procfs.ID, output string) {
	h.Helper()
	from, to, err := os.Pipe()
	h.must(err)
	log, err := os.Create(filepath.Join(h.TempDir(), "log"))
	h.must(err)
	defer func() { h.must(errors.Join(from.Close(), to.Close(), log.Close())) }()
	p.Name, p.Script, p.Pipe, p.Output = "my mail-a", "read -r word <&3 || exit\n"+p.Script, from, log
	pid, err := h.unit.Start(h.Context(), p)
	h.must(err)
	id, err = procfs.Find(pid)
	h.must(err)
	_, err = to.WriteString("go\n")
	h.must(err)
	return id, log.Name()
}

func (h *host) startServer(lasts bool) procfs.ID {
	h.Helper()
	id, _ := h.start(formerunit.Process{Script: "exec /usr/local/bin/server", Lasts: lasts})
	h.notes(id.PID, "started")
	return id
}

func (h *host) limits(pid int) string {
	return h.run("sh", "-ec", systemd.LimitsOf, "sh", strconv.Itoa(pid))
}

func TestACopyHasTheLimitsOfItsUnitAndOfTheDropIns(t *testing.T) {
	require.Real(t)
	h := enter(t)
	if h == nil {
		return
	}
	want := h.limits(h.mainPID())
	if !strings.Contains(want, "\n/ ro\n") || !strings.Contains(want, " 3000 ") {
		t.Fatalf("the unit does not confine its own process:\n%s", want)
	}
	before := h.startServer(true)
	h.must(h.unit.Block(t.Context()))
	for _, id := range []procfs.ID{before, h.startServer(false)} {
		if diff := cmp.Diff(want, h.limits(id.PID)); diff != "" {
			t.Errorf("the limits of the unit (-) and of its copy (+):\n%s", diff)
		}
	}
	if prepared := h.run("cat", "/srv/east/prepared"); prepared != "\n" {
		t.Errorf("ExecStartPre has run %d times", len(prepared))
	}

	const odd = `a "b" 'c' \d $e ${f} %n %% ; #` + "\n`g` \\"
	id, output := h.start(formerunit.Process{
		Script: `printf '%s|' "$1" "$2" "$ODD" "$FROM_FILE" "$OVERRIDDEN" "${UNWANTED-none}" "$SAVED" >&2`, Args: []string{odd, ";"},
		Env: []string{"ODD=" + odd, "OVERRIDDEN=agent"}, Unset: []string{"UNWANTED", "OVERRIDDEN"},
		Defaults: map[string]string{"FROM_FILE": "saved", "SAVED": odd},
	})
	h.must(id.Wait(t.Context()))
	if got, want := h.run("cat", output), odd+"|;|"+odd+"|unit|agent|none|"+odd+"|"; got != want {
		t.Errorf("the process got %q, want %q", got, want)
	}
}

func TestAReloadReachesTheUnitsLastProcessAndItsCopies(t *testing.T) {
	require.Real(t)
	h := enter(t)
	if h == nil {
		return
	}
	old := h.mainPID()
	h.must(h.unit.Block(t.Context()))
	serving, helper := h.startServer(true), h.startServer(false)
	h.run("systemctl", "reload", name)
	h.notes(old, "started reloaded")
	h.notes(serving.PID, "started reloaded")

	h.must(syscall.Kill(old, syscall.SIGTERM))
	h.reaches(name, "exited")
	h.run("systemctl", "reload", name)
	h.notes(serving.PID, "started reloaded reloaded")
	h.notes(helper.PID, "started")

	// This is the unit of a program that SIGHUP would kill.
	h.write("/etc/systemd/system/"+name+".d/plain.conf", "[Service]\nExecReload=\n")
	h.run("systemctl", "daemon-reload")
	plain := h.startServer(true)
	h.run("systemctl", "reload", name)
	h.notes(serving.PID, "started reloaded reloaded reloaded")
	h.notes(plain.PID, "started")
}

func TestOnlyTheAgentStartsTheDaemonOfABlockedUnit(t *testing.T) {
	require.Real(t)
	h := enter(t)
	if h == nil {
		return
	}
	h.must(h.unit.Block(t.Context()))
	h.must(syscall.Kill(h.mainPID(), syscall.SIGKILL))
	h.reaches(name, "exited")
	h.run("systemctl", "restart", name)
	h.reaches(name, "exited")

	h.run("systemctl", "start", "other")
	h.reaches(name, "dead")
	h.must(formerunit.Named(name).Block(t.Context())) // as the next agent does
	h.reaches(name, "exited")
	id := h.startServer(true)
	h.reaches("other", "running")

	copied := strings.Fields(h.run("systemctl", "list-units", "--plain", "--no-legend", "roster-*"))[0]
	h.must(id.Signal(syscall.SIGKILL))
	h.reaches(copied, "dead")
	h.run("systemctl", "start", copied) // its script finds the pipe empty
	if h.reaches(copied, "dead"); !formerunit.IsCopy(copied) {
		t.Errorf("%s is not known as a copy", copied)
	}
	if h.startServer(true); formerunit.IsCopy(copied) {
		t.Errorf("the files of %s stay after its end", copied)
	}

	h.must(h.unit.Unblock(t.Context()))
	h.reaches(name, "dead")
	h.run("systemctl", "start", name)
	own := h.mainPID()
	h.must(h.unit.Block(t.Context()))
	h.must(h.unit.Unblock(t.Context()))
	if own == 0 || h.mainPID() != own {
		t.Errorf("the unit had the process %d, and now has %d", own, h.mainPID())
	}
}

func TestNoProcessStartsWithoutTheLimitsOfItsUnit(t *testing.T) {
	require.Real(t)
	h := enter(t)
	if h == nil {
		return
	}
	p := formerunit.Process{Name: "mail", Script: "exec /usr/local/bin/server", Pipe: os.Stdin, Output: os.Stdout}
	if _, err := formerunit.Named("missing.service").Start(t.Context(), p); !errors.Is(err, formerunit.ErrNotLoaded) {
		t.Errorf("without a unit, the start gives %v", err)
	}
	h.write("/etc/systemd/system/"+name+".d/wrong.conf", "[Service]\nReadWritePaths=/missing\n")
	h.run("systemctl", "daemon-reload")
	if pid, err := h.unit.Start(t.Context(), p); err == nil {
		t.Errorf("process %d runs with a sandbox that cannot be built", pid)
	}
}

// systemd holds the jobs of a lasting copy while the agent's unit stops, and that unit waits for the agent.
func TestAStartDoesNotHoldUpTheEndOfTheAgent(t *testing.T) {
	require.Real(t)
	h := enter(t)
	if h == nil {
		return
	}
	h.write("/etc/systemd/system/roster-agent.service", "[Service]\nExecStart=/bin/sleep infinity\nKillSignal=SIGCONT\nTimeoutStopSec=60\n")
	h.run("sh", "-ec", "systemctl start roster-agent; systemctl stop --no-block roster-agent")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := h.unit.Start(ctx, formerunit.Process{Name: "mail", Script: "exit", Pipe: os.Stdin, Output: os.Stdout, Lasts: true})
	if state := hosttool.Unit("roster-agent", "ActiveState")["ActiveState"]; !errors.Is(err, context.DeadlineExceeded) || state != "deactivating" {
		t.Errorf("the start gives %v when the agent's unit is %s", err, state)
	}
}
