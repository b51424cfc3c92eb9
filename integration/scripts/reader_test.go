package scripts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
)

// reader follows the guide for scripts in one language, in a folder outside the checkout.
type reader struct {
	t        *testing.T
	language string
	dir      string
	env      []string
	page     manual.Page
	// own replaces the guide's path of the clone, and what a test changes.
	own *strings.Replacer
	// activation is typed again in each new shell.
	activation string
}

// newReader follows the guide until the script is ready. admin has the variables of the first step.
// changes are pairs of a text in the guide and its replacement.
func newReader(t *testing.T, admin []string, language string, changes ...string) *reader {
	t.Helper()
	root, path := clone(t), pathWithTools(t)
	// pip builds in the folder that it installs, and a test adds no file to the tree.
	packageCopy := t.TempDir()
	must(t, os.CopyFS(packageCopy, os.DirFS(pythonPackage(t))))
	r := &reader{
		t: t, language: language, dir: t.TempDir(),
		env:  append(slices.Clone(admin), path),
		page: manual.Read(t, root, "docs/automate/scripts.md"),
		own:  strings.NewReplacer(append([]string{"~/roster/client/python", packageCopy, "~/roster", root}, changes...)...),
	}
	r.startShell(r.block("Create a certificate", "sh")).wait().ok(t)
	r.dir = filepath.Join(r.dir, "deploy")
	r.env = []string{path} // from here on, only the new certificate is known
	if language == "Python" {
		r.env = offlinePip(t)
	}
	r.start(language).wait().ok(t)
	r.activation = activation.FindString(r.block(language, "sh"))
	return r
}

// activation matches the line that makes a shell use a virtual environment.
var activation = regexp.MustCompile(`(?m)^\. .*/activate\n`)

// clone returns the folder of the checkout.
func clone(t *testing.T) string {
	root, err := filepath.Abs("../..")
	must(t, err)
	return root
}

// pathWithTools returns the variable PATH with `roster` and Debian's Python.
func pathWithTools(t *testing.T) string { return pathWith(t, systemPython) }

func pathWith(t *testing.T, python string) string {
	bin := t.TempDir()
	must(t, os.Symlink(cluster.Binary(t), filepath.Join(bin, "roster")))
	// Python finds its virtual environment by the path that it was called with, so a link would not do.
	must(t, os.WriteFile(filepath.Join(bin, "python3"), fmt.Appendf(nil, "#!/bin/sh\nexec %q \"$@\"\n", python), 0o700))
	return "PATH=" + bin + ":" + os.Getenv("PATH")
}

// adminOf returns the variables with all members and the certificate of the first admin.
func adminOf(c *cluster.Cluster) []string {
	var addresses []string
	for _, m := range c.Members {
		addresses = append(addresses, m.Address)
	}
	files := c.Admin()
	return []string{"ROSTER_MEMBERS=" + strings.Join(addresses, ","), "ROSTER_CA=" + files.CA, "ROSTER_CERT=" + files.Cert, "ROSTER_KEY=" + files.Key}
}

// block returns the first code block of a language after a heading.
func (r *reader) block(heading, language string) string {
	r.t.Helper()
	for _, line := range r.page.Prose {
		if !strings.HasPrefix(line.Text, "##") || !strings.HasSuffix(line.Text, " "+heading) {
			continue
		}
		for _, b := range r.page.Blocks {
			if b.Number > line.Number && b.Language == language {
				return r.own.Replace(b.Text)
			}
		}
	}
	r.t.Fatalf("%s has no block of %s after %q", r.page.Path, language, heading)
	return ""
}

// start types the commands after a heading.
func (r *reader) start(heading string) *job {
	r.t.Helper()
	return r.startShell(r.activation + r.block("Name all members", "sh") + r.block(heading, "sh"))
}

// job is a running shell.
type job struct {
	*reader
	cmd            *exec.Cmd
	stdout, stderr *os.File
	ended          chan struct{}
}

func (r *reader) startShell(commands string) *job {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), bound)
	cmd := exec.CommandContext(ctx, "bash", "-euc", commands)
	j := &job{reader: r, cmd: cmd, stdout: tempFile(r.t), stderr: tempFile(r.t), ended: make(chan struct{})}
	cmd.Dir, cmd.Env = r.dir, environment(r.env)
	cmd.Stdout, cmd.Stderr = j.stdout, j.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	r.t.Cleanup(cancel)
	must(r.t, cmd.Start())
	go func() {
		_ = cmd.Wait() // ProcessState has the result
		close(j.ended)
	}()
	r.t.Cleanup(func() { <-j.ended })
	return j
}

// output returns what the job has printed so far.
func (j *job) output() result {
	stdout, err := os.ReadFile(j.stdout.Name())
	must(j.t, err)
	stderr, err := os.ReadFile(j.stderr.Name())
	must(j.t, err)
	return result{stdout: string(stdout), stderr: string(stderr)}
}

func (j *job) wait() result {
	<-j.ended
	r := j.output()
	r.code = j.cmd.ProcessState.ExitCode()
	return r
}

// mustRun fails the test if the job has ended.
func (j *job) mustRun() {
	j.t.Helper()
	select {
	case <-j.ended:
		j.t.Fatalf("%s: the script has ended: %+v", j.language, j.wait())
	default:
	}
}

// prints waits for the end of the job, which must succeed. It returns an error for another output.
func (j *job) prints(want string) error {
	j.t.Helper()
	if got := j.wait().ok(j.t).stdout; got != want {
		return fmt.Errorf("%s: got %q, want %q", j.language, got, want)
	}
	return nil
}

func tempFile(t *testing.T) *os.File {
	file, err := os.CreateTemp(t.TempDir(), "output")
	must(t, err)
	t.Cleanup(func() { file.Close() })
	return file
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
