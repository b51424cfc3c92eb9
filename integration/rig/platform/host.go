package platform

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
)

// Host is a system with its own processes, /etc, /var and /run, but without systemd.
type Host struct {
	Name     string
	Net      *netns.Host
	Agent    *Agent
	Platform *Platform

	// first is the id of its first process, as the test sees it.
	first string
	// root is Options.Root for a mail host.
	root string
}

func (p *Platform) newHost(name string) *Host {
	h := &Host{Name: name, Net: p.Network.Host(), Platform: p}
	h.Agent = &Agent{Program: cluster.Binary(p.T), host: h}
	return h
}

func (h *Host) boot() {
	t := h.Platform.T
	t.Helper()
	namespaces := []string{"--net=" + h.Net.Namespace(), "unshare", "--mount", "--uts", "--ipc", "--pid", "--kill-child", "--mount-proc"}
	cmd := exec.Command("nsenter", slices.Concat(namespaces, h.environment(), []string{"bash", "-c", script("boot")})...)
	cmd.Stderr = os.Stderr
	h.Platform.Must(cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // the kernel then ends all processes of the host
		_ = cmd.Wait()
		h.reportLogs()
	})
	await.True(t, Bound, h.Name+" has booted", func() bool {
		_, err := os.Stat(filepath.Join(h.Platform.Shared, h.Name, "booted"))
		return err == nil
	})
	child, err := os.ReadFile(fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", cmd.Process.Pid))
	h.Platform.Must(err)
	h.first = strings.TrimSpace(string(child))
}

func (h *Host) environment() []string {
	o := h.Platform.options
	return []string{
		"env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/run", "LANG=C.UTF-8",
		"NAME=" + h.Name, "ADDRESS=" + h.Net.Address, "BACKEND=" + h.Platform.Backend.Net.Address, "BALANCER=" + netns.Hub,
		"ROOT=" + h.root, "SHARED=" + h.Platform.Shared, "ROSTER=" + h.Agent.Program,
		"DIRECTORY=" + string(o.Directory), fmt.Sprint("GREYLISTING=", o.Greylisting), fmt.Sprint("FAIL2BAN=", o.Fail2ban),
		fmt.Sprint("RSPAMD=", o.Rspamd),
	}
}

// Command returns a command that runs on the host. Its environment has the host's $NAME, the
// addresses $ADDRESS, $BACKEND and $BALANCER, the folder $SHARED, and the program $ROSTER.
func (h *Host) Command(argv ...string) *exec.Cmd {
	enter := []string{"--target", h.first, "--net", "--mount", "--uts", "--ipc", "--pid"}
	return exec.Command("nsenter", slices.Concat(enter, h.environment(), argv)...)
}

// Sh runs shell commands on the host, and returns their output. They must succeed.
func (h *Host) Sh(commands string) string {
	h.Platform.T.Helper()
	out, err := h.Try(commands)
	h.Platform.Must(err)
	return out
}

// Try is like Sh, but returns a failure.
func (h *Host) Try(commands string) (string, error) {
	// A daemon that the commands start would keep a pipe open.
	file, err := os.CreateTemp(h.Platform.Shared, "output")
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	cmd := h.Command("bash", "-ec", commands)
	cmd.Stdout, cmd.Stderr = file, file
	failure := cmd.Run()
	out, err := os.ReadFile(file.Name())
	if failure != nil {
		err = fmt.Errorf("on %s: %.120q: %w\n%s", h.Name, commands, failure, out)
	}
	return string(out), err
}

func (h *Host) runAll(scripts ...string) error {
	for _, commands := range scripts {
		if _, err := h.Try(commands); err != nil {
			return err
		}
	}
	return nil
}

// Path returns the path at which the test sees a file of the host.
func (h *Host) Path(file string) string { return "/proc/" + h.first + "/root" + file }

// Log returns the log of agent, dovecot, postfix, rspamd or fail2ban.
func (h *Host) Log(program string) string {
	text, _ := os.ReadFile(filepath.Join(h.Platform.Shared, h.Name, "log", program+".log")) // it may not have run
	return string(text)
}

var dovecotCrash = regexp.MustCompile(`Panic: |killed with signal 11`)

var daemonCrash = regexp.MustCompile(`(?m)^.*(killed with signal (6|11)|killed by signal|terminated abnormally).*$`)

// Crashes returns a line of the log for each process of Dovecot, Postfix or rspamd that has crashed.
// It also reads rotated logs.
func (h *Host) Crashes() (lines []string) {
	for _, program := range []string{"dovecot", "postfix", "rspamd"} {
		paths, _ := filepath.Glob(filepath.Join(h.Platform.Shared, h.Name, "log", program+".log*")) // the pattern is valid
		for _, path := range paths {
			text, _ := os.ReadFile(path) // it may have been rotated just now
			lines = append(lines, daemonCrash.FindAllString(string(text), -1)...)
		}
	}
	return lines
}

// reportCrashes fails the test if a process of Dovecot has crashed. In Dovecot 2.4.5, a busy process can
// crash while a reload ends it, so that is only printed.
func (h *Host) reportCrashes() {
	const endsWithin, linesBefore = 5 * time.Second, 10
	var reloaded time.Time
	lines := strings.Split(h.Log("dovecot"), "\n")
	for i, line := range lines {
		at, err := time.Parse(time.Stamp, line[:min(len(line), len(time.Stamp))])
		inReload := err == nil && at.Sub(reloaded).Abs() <= endsWithin
		switch {
		case strings.Contains(line, "SIGHUP received"):
			reloaded = at
		case !dovecotCrash.MatchString(line):
		case inReload && h.root != "":
			h.Platform.T.Logf("in a reload, Dovecot on %s said: %s", h.Name, line)
		default:
			h.Platform.T.Errorf("Dovecot on %s said:\n%s", h.Name, strings.Join(lines[max(0, i-linesBefore):i+1], "\n"))
			return
		}
	}
}

// reportLogs fails the test if the agent or Dovecot has crashed, and prints the ends of the logs after any failure.
func (h *Host) reportLogs() {
	const most = 3 << 10
	t := h.Platform.T
	for _, word := range []string{"WARNING: DATA RACE", "panic: ", "fatal error: "} {
		if _, after, found := strings.Cut(h.Log("agent"), word); found {
			t.Errorf("the agent of %s said: %s%.*s", h.Name, word, most, after)
		}
	}
	if !h.Platform.options.MayCrash {
		h.reportCrashes()
	}
	for _, program := range []string{"agent", "dovecot", "postfix"} {
		if text := h.Log(program); t.Failed() && text != "" {
			t.Logf("end of the log of %s on %s:\n%s", program, h.Name, text[max(0, len(text)-most):])
		}
	}
}

// SSH returns a program that takes the name of a mail host and shell commands, as ssh does.
func (p *Platform) SSH() string {
	p.T.Helper()
	var text strings.Builder
	text.WriteString("#!/bin/sh\n")
	for _, h := range p.Hosts {
		fmt.Fprintf(&text, "[ \"$1\" != %s ] || exec '%s' \"$2\"\n", h.Name, strings.Join(h.Command("bash", "-ec").Args, "' '"))
	}
	text.WriteString("exit 255\n")
	path := filepath.Join(p.Shared, "ssh")
	p.Must(os.WriteFile(path, []byte(text.String()), 0o700))
	return path
}
