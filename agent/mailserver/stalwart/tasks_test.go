package stalwart_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/control"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

var allTasks = []string{"housekeeping", "indexing", "smtp-outbound"}

// taskNode returns a host with submission at the returned port, and all tasks. placed has those
// that some node has assigned.
func taskNode(t *testing.T, placed *atomic.Pointer[[]string], operator func(settings)) (*node, int) {
	port := loopback.Ports(t, 1)[0]
	spec := specOf(t, claim("submission", port), claim("smtp-outbound"), claim("indexing"), claim("housekeeping"))
	spec.Placed = func(name string) bool { return placed.Load() != nil && slices.Contains(*placed.Load(), name) }
	return newNode(t, spec, func(s settings) {
		s.users("ann", "boss")
		s.listener("smtp", port)
		operator(s)
	}), port
}

func (n *node) objects(kind string) []program.Object {
	n.Helper()
	all, err := n.manage().Objects(kind)
	if err != nil {
		n.Fatal(err)
	}
	return all
}

// lacks fails unless the process's role lacks exactly these tasks, and the list of senders agrees.
func (n *node) lacks(want ...string) {
	n.Helper()
	roles := n.objects("x:ClusterRole")
	types, _ := roles[0]["tasks"].(program.Object)["taskTypes"].(program.Object)
	if len(roles) != 1 || len(types) != len(want) || slices.ContainsFunc(want, func(task string) bool { return types[task] != true }) {
		n.Fatalf("the roles are %v, want one without %v", roles, want)
	}
	if senders := n.objects("x:MemoryLookupKey"); len(senders) == 1 == slices.Contains(want, "outboundMta") {
		n.Fatalf("the senders are %v", senders)
	}
}

func notice(o daemon.Observation, code string) *v1.Notice {
	if at := slices.IndexFunc(o.Notices, func(n daemon.Notice) bool { return n.GetCode() == code }); at >= 0 {
		return o.Notices[at].Notice
	}
	return nil
}

func TestATaskRunsEverywhereUntilItIsPlaced(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		var placed atomic.Pointer[[]string]
		n, _ := taskNode(t, &placed, func(settings) {})
		d, want := n.driver(), daemon.Set{"submission": daemon.Open}
		n.set(d, want)
		n.lacks()
		pid := n.observe(d).PID

		placed.Store(&allTasks)
		if !n.observe(d).Unfinished {
			t.Error("the driver does not ask for a change")
		}
		n.set(d, want)
		n.lacks("outboundMta", "searchIndexing", "storeMaintenance", "accountMaintenance", "taskScheduler", "spamClassifierTraining")
		want["housekeeping"], want["smtp-outbound"] = daemon.Open, daemon.Open
		n.set(d, want)
		n.lacks("searchIndexing")
		for _, driver := range []*stalwart.Driver{d, n.open()} {
			if o := n.modes(driver, daemon.Set{"housekeeping": daemon.Open, "smtp-outbound": daemon.Open, "indexing": daemon.Absent}); o.PID != pid {
				t.Errorf("the process is %d, and was %d", o.PID, pid)
			}
		}

		placed.Store(nil)
		n.set(d, daemon.Set{daemon.Idle: daemon.Closed})
		if o := n.observe(d); o.Unfinished || o.Services["smtp-outbound"].Mode == daemon.Open {
			t.Errorf("an idle process sends: %+v", o)
		}
	})
}

func TestContractANewProcessOf016BeginsWithAllTasks(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		var placed atomic.Pointer[[]string]
		placed.Store(&allTasks)
		n, port := taskNode(t, &placed, func(settings) {})
		d, want := n.driver(), daemon.Set{"submission": daemon.Open}
		n.set(d, want)
		n.set(d, daemon.Set{})
		n.set(d, want)
		// Only a process that began with outboundMta delivers what it accepts.
		n.submitTo(port, 1, "ann@example.test")
		n.eventually("the message is delivered, and waits for indexing", func() error {
			if got, err := d.CountTasks(t.Context(), "indexing"); got == 0 {
				return fmt.Errorf("no task waits: %w", err)
			}
			return nil
		})
		if got, err := d.CountTasks(t.Context(), "housekeeping"); got != 0 || err != nil {
			t.Errorf("housekeeping has %d tasks: %v", got, err)
		}
		want["indexing"] = daemon.Open
		n.set(d, want)
		n.submitTo(port, 1, "ann@example.test")
		n.eventually("the tasks are done", func() error {
			if got, err := d.CountTasks(t.Context(), "indexing"); got != 0 || err != nil {
				return fmt.Errorf("%d wait: %w", got, err)
			}
			return nil
		})
	})
}

// addTask stores a purge that was due some time ago. 1.x keeps one of each kind.
func (s settings) addTask(kind string, ago time.Duration) (id string) {
	return s.create("x:Task", program.Object{"@type": "StoreMaintenance", "maintenanceType": kind,
		"status": program.Object{"@type": "Pending", "due": time.Now().Add(-ago).UTC().Format(time.RFC3339)}})
}

func TestContractADrainCountsTheTasksThatMayRunAndAnOldOneIsAWarning(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		var placed atomic.Pointer[[]string]
		placed.Store(&allTasks)
		n, _ := taskNode(t, &placed, func(settings) {})
		d := n.open()
		n.set(d, daemon.Set{"submission": daemon.Open, "housekeeping": daemon.Closed})
		defer func() {
			n.set(d, daemon.Set{"housekeeping": daemon.Open})
			stalwart.ShortenStop(d)
			n.set(d, daemon.Set{})
		}()
		n.manage().addTask("purgeData", 14*time.Minute)
		n.manage().addTask("purgeBlob", -time.Hour)
		if o := n.observe(d); *o.Services["housekeeping"].Sessions != 1 || notice(o, control.WarnTasksWait) != nil {
			t.Errorf("%d tasks may run of %v; observed %+v", *o.Services["housekeeping"].Sessions, n.objects("x:Task"), o)
		}
		n.manage().addTask("purgeAccounts", 16*time.Minute)
		n.awaitNotice(n.open(), control.WarnTasksWait)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if err := d.Set(ctx, daemon.Set{}); err == nil || !n.observe(d).Running {
			t.Errorf("the stop did not wait for the tasks: %v", err)
		}
	})
}

func TestAStopThatCutsADeliverySaysSo(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // Stalwart sends no mail to loopback
		return
	}
	confirm := make(chan struct{})
	defer close(confirm)
	relay, received := slowRelay(t, confirm)
	n, port := taskNode(t, new(atomic.Pointer[[]string]), func(s settings) {
		s.create("x:MtaRoute", program.Object{"@type": "Local", "name": "local"})
		s.create("x:MtaRoute", program.Object{"@type": "Relay", "name": "mx", s.server.Name("MtaRoute.host"): netns.Hub, "port": relay, "protocol": "smtp"})
	})
	d := n.driver()
	stalwart.ShortenStop(d)
	for _, delivers := range []bool{false, true} {
		if n.set(d, daemon.Set{"submission": daemon.Open}); delivers {
			n.submitTo(port, 1, "zoe@example.net")
			<-received
		}
		n.set(d, daemon.Set{})
		if o := n.observe(d); o.Running || (notice(o, stalwart.WarnStopCut).GetHappenTime() != nil) != delivers {
			t.Errorf("observed %+v", o)
		}
	}
}

func TestATaskThatCannotBeTakenAwayIsAWarningAndNoFailure(t *testing.T) {
	require.Real(t)
	t.Parallel()
	var placed atomic.Pointer[[]string]
	placed.Store(&allTasks)
	n, _ := taskNode(t, &placed, func(s settings) { s.update("x:SpamPyzor", program.Object{"enable": true, "host": "pyzor.invalid"}) })
	d := n.driver()
	n.set(d, daemon.Set{"submission": daemon.Open})
	if o := n.modes(d, daemon.Set{"smtp-outbound": daemon.Open}); o.Unfinished || !notice(o, control.WarnTasksFixed).GetAdvice() {
		t.Errorf("observed %+v", o)
	}
}

func TestAnEditedRoleIsCorrectedAndADeletedOneIsAWarning(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := taskNode(t, new(atomic.Pointer[[]string]), func(settings) {})
	d, want := n.driver(), daemon.Set{"submission": daemon.Open}
	n.set(d, want)
	id := n.objects("x:ClusterRole")[0]["id"].(string)
	err := n.manage().Update("x:ClusterRole", id, program.Object{"tasks": program.Object{"@type": "DisableSome", "taskTypes": program.Object{"taskScheduler": true}}})
	if err != nil || !n.observe(d).Unfinished {
		t.Fatalf("the driver does not ask for a change: %v", err)
	}
	n.set(d, want)
	n.lacks()
	if err := n.manage().Destroy("x:ClusterRole", id); err != nil || notice(n.observe(d), control.WarnTasksFixed) == nil {
		t.Errorf("no warning: %v", err)
	}
}

func TestOnlyAStalwartThatCanMoveTasksMayListThem(t *testing.T) {
	require.Real(t)
	n := newNode(t, specOf(t, claim("indexing")), func(settings) {})
	write(t, n.config.Config, `{"@type":"RocksDb"}`)
	if _, err := stalwart.New(n.spec, n.config, false); err == nil || !strings.Contains(err.Error(), "indexing") {
		t.Errorf("a store in files gives %v", err)
	}
	for _, c := range []struct {
		services     []string
		shared, fits bool
	}{
		{[]string{"smtp-outbound", "indexing"}, true, true},
		{[]string{"smtp-outbound", "indexing"}, false, false},
		{[]string{"smtp-outbound", "push"}, true, false},
		{[]string{"housekeeping"}, true, false},
	} {
		n.spec.Services = slice.Map(c.services, func(name string) *v1.ServiceClaim { return claim(name) })
		if _, err := stalwart.Around(nil, n.spec, n.config, c.shared); (err == nil) != c.fits {
			t.Errorf("another driver with %+v gives %v", c, err)
		}
	}
}
