package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
)

// cliBound is the longest time for one command.
const cliBound = 2 * time.Minute

// Result is the result of one command.
type Result struct {
	Args           []string
	Code           int
	Stdout, Stderr string
}

// String returns the result for failure messages.
func (r Result) String() string {
	return fmt.Sprintf("roster %s: exit code %d\n%s%s", strings.Join(r.Args, " "), r.Code, r.Stdout, r.Stderr)
}

// OK fails the test unless the exit code is 0.
func (r Result) OK(t testing.TB) Result {
	t.Helper()
	if r.Code != 0 {
		t.Fatal(r.String())
	}
	return r
}

// Run runs the binary without the address or certificate of a cluster.
func Run(t testing.TB, args ...string) Result {
	t.Helper()
	return RunWith(t, nil, args...)
}

// RunWith does the same with additional variables in the environment.
func RunWith(t testing.TB, env []string, args ...string) Result {
	t.Helper()
	return run(t, Binary(t), env, args)
}

func run(t testing.TB, program string, env, args []string) Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), cliBound)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	config, err := os.MkdirTemp("", "roster-config")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(config) }() // a folder of the system's temporary ones
	cmd.Env = append(plainEnvironment(config), env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err = cmd.Run()
	result := Result{Args: args, Stdout: stdout.String(), Stderr: stderr.String()}
	var exited *exec.ExitError
	switch {
	case errors.As(err, &exited):
		result.Code = exited.ExitCode()
	case err != nil:
		t.Fatalf("run roster %s: %v", strings.Join(args, " "), err)
	}
	return result
}

// plainEnvironment returns the environment of the test without the variables and files
// that configure Roster. config must be a new folder: `roster init` may write a context
// there, which no later command must read.
func plainEnvironment(config string) []string {
	env := []string{"XDG_CONFIG_HOME=" + config}
	for _, e := range os.Environ() {
		if !strings.HasPrefix(e, "ROSTER_") && !strings.HasPrefix(e, "XDG_CONFIG_HOME=") {
			env = append(env, e)
		}
	}
	return env
}

// environment returns the variables that name the cluster's members and the operator's
// certificate.
func (c *Cluster) environment() []string {
	env := []string{"ROSTER_MEMBERS=" + strings.Join(c.addresses(), ",")}
	if c.external || c.validity != 0 {
		files := c.admin()
		env = append(env, "ROSTER_CA="+files.CA, "ROSTER_CERT="+files.Cert, "ROSTER_KEY="+files.Key)
	}
	return env
}

// CLI runs a command against the cluster, as an operator who knows all members.
func (c *Cluster) CLI(args ...string) Result {
	c.t.Helper()
	return RunWith(c.t, c.environment(), args...)
}

// ApplyAccepting applies a topology file, and accepts all that it stops or ends.
func (c *Cluster) ApplyAccepting(file string) Result {
	c.t.Helper()
	args := []string{"topology", "apply", "-f", file, "--yes", "--allow-stop"}
	var planned struct{ Plan struct{ Ends []string } }
	// If there is no plan, the apply says why.
	if json.Unmarshal([]byte(c.CLI("topology", "plan", "-f", file, "-o", "json").Stdout), &planned) == nil && len(planned.Plan.Ends) > 0 {
		args = append(args, "--allow-end", strings.Join(planned.Plan.Ends, ","))
	}
	return c.CLI(args...)
}

// Order repeats a command until it succeeds. Members refuse some commands before the first reports
// have arrived, and on a busy machine a node may be suspect for a moment.
func (c *Cluster) Order(bound time.Duration, args ...string) {
	c.t.Helper()
	Until(c.t, bound, "the command succeeds", func() error {
		if result := c.CLI(args...); result.Code != 0 {
			return errors.New(result.String())
		}
		return nil
	})
}

// CLIOf is like CLI with another build of roster.
func (c *Cluster) CLIOf(program string, args ...string) Result {
	c.t.Helper()
	return run(c.t, program, c.environment(), args)
}

// Shell runs a script in the cluster's folder, with `roster` as in CLI. It ends at the first failure.
func (c *Cluster) Shell(script string) Result {
	c.t.Helper()
	const setup = `cd "$1"; program=$2; roster() { "$program" "$@"; }` + "\n"
	return run(c.t, "bash", c.environment(), []string{"-ec", setup + script, "bash", c.Dir, Binary(c.t)})
}

// Background starts a command against the cluster. It runs until the test ends.
func (c *Cluster) Background(name string, args ...string) *Process {
	c.t.Helper()
	return c.BackgroundOf(Binary(c.t), name, args...)
}

// BackgroundOf is like Background with another build of roster.
func (c *Cluster) BackgroundOf(program, name string, args ...string) *Process {
	c.t.Helper()
	p := newProcess(c.t, name, c.Dir, slices.Concat([]string{"env", "XDG_CONFIG_HOME=" + filepath.Join(c.Dir, name+"-config")}, c.environment(), []string{program}, args)...)
	p.Start()
	return p
}

// JSON runs a command with `-o json` and decodes its output into the value into.
func (c *Cluster) JSON(into any, args ...string) error {
	c.t.Helper()
	return c.JSONOf(Binary(c.t), into, args...)
}

// JSONOf is like JSON with another build of roster.
func (c *Cluster) JSONOf(program string, into any, args ...string) error {
	c.t.Helper()
	result := c.CLIOf(program, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(result.Stdout), into); err != nil {
		return fmt.Errorf("%s: %w", result, err)
	}
	if result.Code != 0 {
		return fmt.Errorf("roster %s: exit code %d: %s", strings.Join(args, " "), result.Code, result.Stderr)
	}
	return nil
}

// Status returns the status of the cluster.
func (c *Cluster) Status() (*Status, error) {
	c.t.Helper()
	var status Status
	return &status, c.JSON(&status, "status", "--timeout", "10s")
}

// Until waits until the status meets a condition. It returns that status with the
// current endpoints.
func (c *Cluster) Until(bound time.Duration, what string, condition func(*Status) error) *Status {
	c.t.Helper()
	var status *Status
	Until(c.t, bound, what, func() error {
		var err error
		if status, err = c.Status(); err != nil {
			return err
		}
		if err := condition(status); err != nil {
			return err
		}
		var list struct {
			Endpoints []Endpoint `json:"endpoints"`
		}
		err = c.JSON(&list, "endpoint", "list", "--stale")
		status.Listed = list.Endpoints
		return err
	})
	return status
}

// Settled waits until the topology with this name is in force and no move is left to
// do.
func (c *Cluster) Settled(bound time.Duration, name string) *Status {
	c.t.Helper()
	return c.Until(bound, "settle on "+name, func(s *Status) error { return s.settledOn(name) })
}

// pace is the time between two checks of a condition. Most checks start a process, and
// many tests wait at the same time.
const pace = 200 * time.Millisecond

// Until waits for a condition. After the bound, the test fails with the condition's
// last error.
func Until(t testing.TB, bound time.Duration, what string, condition func() error) {
	t.Helper()
	await.Within(t, bound, pace, what, condition)
}
