package stalwart_test

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"roster/agent/daemon"
	scripts "roster/agent/daemon/exec"
	"roster/agent/daemon/external"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/control"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

// newAtEachStart is the name of a role in the manual's script.
const newAtEachStart = `roster-$(cut -d' ' -f22 /proc/$$/stat)-$(cat /proc/sys/kernel/random/uuid)`

var onlySubmission = daemon.Set{"submission": daemon.Open}

// container is a Stalwart that the test starts and stops, as a container engine does.
type container struct {
	*node
	submission int
	process    procfs.ID
}

// newContainer returns a host that lists all tasks. Other nodes have them assigned.
func newContainer(t *testing.T, operator func(settings)) *container {
	var placed atomic.Pointer[[]string]
	placed.Store(&allTasks)
	web := loopback.Ports(t, 1)[0]
	n, port := taskNode(t, &placed, func(s settings) {
		s.create("x:NetworkListener", program.Object{"name": "web", "protocol": "http", "bind": program.Object{fmt.Sprint("127.0.0.1:", web): true}})
		operator(s)
	})
	n.config.ManagementPort = uint32(web)
	return &container{node: n, submission: port}
}

// start starts a process with the role that a word of the shell names.
func (c *container) start(role string) {
	c.Helper()
	cmd := exec.Command("sh", "-c", "STALWART_ROLE="+role+` exec "$0" --config "$1"`, c.server.Path, c.config.Config)
	pid := c.runByHand(cmd, "STALWART_HOSTNAME="+c.config.Hostname, "STALWART_RECOVERY_ADMIN=admin:"+password)
	c.process, _ = procfs.Find(pid)
	c.eventually("it answers", func() error { _, err := c.manage().Objects("x:ClusterRole"); return err })
}

func (c *container) kill() {
	c.Helper()
	if err := errors.Join(c.process.Signal(syscall.SIGKILL), c.process.Wait(c.Context())); err != nil {
		c.Fatal(err)
	}
}

// agent returns the driver of a new agent.
func (c *container) agent() *stalwart.Foreign {
	c.Helper()
	inner, err := external.New(c.spec)
	d, err2 := stalwart.Around(inner, c.spec, c.config, true)
	if err := errors.Join(err, err2); err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() { _ = d.Close() })
	return d
}

// delivers submits a message, and waits until it has left the queue. No other process could deliver it.
func (c *container) delivers() {
	c.Helper()
	c.submitTo(c.submission, 1, "ann@example.test")
	c.eventually("the message is delivered", func() error {
		if queued := c.objects("x:QueuedMessage"); len(queued) > 0 {
			return fmt.Errorf("%d wait", len(queued))
		}
		return nil
	})
}

var allButIndexing = []string{"outboundMta", "storeMaintenance", "accountMaintenance", "taskScheduler", "spamClassifierTraining"}

// allThatMove returns the tasks that a reload takes from a running process.
func (n *node) allThatMove() []string {
	if n.server.Is016() {
		return append(slices.Clone(allButIndexing), "searchIndexing")
	}
	return allButIndexing
}

func TestTheTasksOfAContainerMoveWithoutARestart(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		c := newContainer(t, func(settings) {})
		c.start(newAtEachStart)
		d := c.agent()
		if o := c.observe(d); notice(o, control.WarnTasksFixed) == nil || len(c.objects("x:ClusterRole")) > 0 {
			t.Errorf("an agent that only observes must name the missing role, and not create it: %+v", o)
		}
		if _, err := c.manage().Create("x:Action", program.Object{"@type": "ReloadSettings"}); err == nil {
			t.Error("a process without its role has followed a reload")
		}

		c.set(d, onlySubmission)
		c.lacks(append(allButIndexing, "searchIndexing")...)
		c.delivers()
		tasksWait := func(want bool) {
			c.eventually(fmt.Sprint("tasks wait: ", want), func() error {
				if got, err := d.CountTasks(t.Context(), "indexing"); got > 0 != want || err != nil {
					return fmt.Errorf("%d do: %w", got, err)
				}
				return nil
			})
		}
		tasksWait(true)

		c.set(d, daemon.Set{"submission": daemon.Open, "indexing": daemon.Open})
		c.lacks(allButIndexing...)
		c.delivers()
		tasksWait(false)
		o := c.modes(d, daemon.Set{"indexing": daemon.Open, "housekeeping": daemon.Absent, "smtp-outbound": daemon.Absent})
		if o.Unfinished || o.PID != int64(c.process.PID) || o.Detail != "" || notice(o, control.WarnTasksFixed) != nil {
			t.Errorf("observed %+v", o)
		}
	})
}

func TestContractAContainerThatRestartsWithoutItsAgentStillDelivers(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		c := newContainer(t, func(settings) {})
		c.start(newAtEachStart)
		drained := daemon.Set{daemon.Idle: daemon.Closed}
		c.set(c.agent(), drained)
		c.lacks(c.allThatMove()...)

		c.kill()
		c.start(newAtEachStart)
		c.delivers()

		d := c.agent()
		if o := c.observe(d); !o.Unfinished || o.Services["smtp-outbound"].Mode != daemon.Open || notice(o, control.WarnTasksFixed) != nil {
			t.Errorf("the driver must ask for a change, without a warning: %+v", o)
		}
		c.set(d, drained)
		c.lacks(c.allThatMove()...) // the old role is gone
	})
}

func TestARoleThatAnotherStartCouldFindKeepsItsTasks(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, role := range []string{"shared", "roster-mail-1.example.test", "roster-12345-copied"} {
		c := newContainer(t, func(s settings) {
			all := program.Object{"@type": "EnableAll"}
			s.create("x:ClusterRole", program.Object{"name": role, "tasks": all, "listeners": all})
		})
		c.start(role)
		d := c.agent()
		c.set(d, onlySubmission)
		roles := c.objects("x:ClusterRole")
		if len(roles) != 1 || roles[0]["tasks"].(program.Object)["@type"] != "EnableAll" {
			t.Errorf("%s: the roles are %v", role, roles)
		}
		if o := c.observe(d); o.Unfinished || o.Services["smtp-outbound"].Mode != daemon.Open || !notice(o, control.WarnTasksFixed).GetAdvice() {
			t.Errorf("%s: observed %+v", role, o)
		}
		c.kill()
	}
}

func TestAContainerKeepsItsTasksUnlessTheConfigListsThem(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := newContainer(t, func(settings) {})
	c.spec.Services = slices.Delete(c.spec.Services, 2, 4)
	for role, warned := range map[string]bool{"": false, newAtEachStart: true} {
		c.start(role)
		d := c.agent()
		c.set(d, onlySubmission)
		o := c.observe(d)
		if len(c.objects("x:ClusterRole")) > 0 || o.Services["smtp-outbound"].Mode != daemon.Open || warns(o, control.WarnTasksFixed) != warned {
			t.Errorf("role %q: observed %+v", role, o)
		}
		c.kill()
	}
}

func TestATaskMovesWithoutARestartUnderScripts(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		c := newContainer(t, func(settings) {})
		script := filepath.Join(c.spec.Dir, "control")
		write(t, script, `runs() { [ -s "$0.pid" ] && [ -e "/proc/$(cat "$0.pid")/exe" ]; }
		case $1 in
		run) STALWART_ROLE=`+newAtEachStart+` exec `+c.server.Path+` --config `+c.config.Config+` ;;
		start) runs || { setsid sh "$0" run >/dev/null 2>&1 </dev/null & echo $! >"$0.pid"; } ;;
		stop) ! runs || kill "$(cat "$0.pid")"; while runs; do sleep 0.1; done ;;
		status) runs || exit 3; cat "$0.pid" ;;
		esac`)
		env := maps.Clone(c.config.Env)
		env["STALWART_HOSTNAME"], env["STALWART_RECOVERY_ADMIN"] = c.config.Hostname, "admin:"+password
		inner, err := scripts.New(c.spec, scripts.Scripts{ExecConfig: &filev1.ExecConfig{
			Start: []string{"sh", script, "start"}, Stop: []string{"sh", script, "stop"}, Status: []string{"sh", script, "status"}, Env: env,
		}})
		d, err2 := stalwart.Around(inner, c.spec, c.config, true)
		c.must(errors.Join(err, err2))
		defer func() { c.set(d, daemon.Set{}); _ = d.Close() }()

		c.eventually("the new process loses its tasks", func() error {
			if c.set(d, onlySubmission); c.observe(d).Services["indexing"].Mode != daemon.Absent {
				return errors.New("it has them")
			}
			return nil
		})
		pid := c.observe(d).PID
		c.set(d, daemon.Set{"submission": daemon.Open, "indexing": daemon.Open})
		c.lacks(allButIndexing...)
		if o := c.modes(d, daemon.Set{"indexing": daemon.Open, "housekeeping": daemon.Absent}); o.PID != pid || o.Unfinished || o.Partial {
			t.Errorf("the process was %d, and now there is %+v", pid, o)
		}
	})
}
