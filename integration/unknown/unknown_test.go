// Package unknown makes each observation of each driver and preset unknown, and looks at what
// operators see then. Members and agents are real processes. The daemons and their tools are
// stand-ins: package presets has the real ones.
package unknown

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/config"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// subject is a daemon under test.
type subject struct {
	// config has the daemon's keys, and more has its services without a port.
	config, service, more string
	files                 map[string]string
	// external is true if the test starts the daemon. It needs the gate, and so a network of its own.
	external bool
	// ways says for each observation how it becomes unknown, or why it cannot.
	ways map[string]way
}

type way string

const (
	// A tool fails from the first start on, or begins to fail later.
	toolNeverWorks way = "tool never works"
	toolBreaks     way = "tool breaks"
	// The endpoint has a wrong `tls`, so the probe has no result.
	wrongTLS way = "wrong tls"
	// Stalwart refuses the password of a new agent.
	wrongPassword way = "wrong password"

	byKernel way = "none: the kernel lists the connections"
	inMemory way = "none: the daemon is a part of the agent"
	noQueue  way = "none: it sends no mail"
	inQueue  way = "none: a message stays in the queue during its delivery"
	byPorts  way = "none: the kernel lists the listeners"
	notAsked way = "none: the config must name a shared store"
	ownChild way = "none: the kernel says whether the process lives"
)

const (
	counted = "sessions: [count, sessions], queue: [count, queue]}, change_mode: restart, check: {command: [health], interval: 1s}"
	// standIn replaces the program of a preset. The gate needs a network of its own.
	standIn = "change_mode: restart, process: {argv: [serve], prepare: [[\"true\"]], stop_signal: TERM, sessions: [count, sessions]}"
)

// diskOf replaces the program with which a check reads the name of its disk.
var diskOf = map[string]string{"bin/sed": "#!/bin/sh\nfails health && echo @dir/lost || echo @dir\n"}

func ofCommands(unit way) map[string]way {
	return map[string]way{"health": toolNeverWorks, "sessions": toolBreaks, "queue": toolBreaks, "deliveries": inQueue, "unit": unit}
}

func ofStore(health way) map[string]way {
	return map[string]way{"health": health, "sessions": toolBreaks, "queue": noQueue, "deliveries": noQueue, "unit": ownChild}
}

const stalwartConfig = `{"@type":"RocksDb"}`

// stalwartStore has the settings of a Stalwart that Roster does not start.
const stalwartStore = `{"x:NetworkListener":{"1":{"name":"submission","protocol":"smtp","bind":{"127.0.0.1:@port":true}},
	"2":{"name":"manage","protocol":"http","bind":{"127.0.0.1:@manage":true}}}}`

// stalwartUnder returns a Stalwart whose process belongs to another driver.
func stalwartUnder(driver string, unit way) subject {
	return subject{
		config:  driver + ", stalwart: {admin: admin, password_file: @dir/password, management_port: @manage}",
		service: "submission", more: ", {name: smtp-outbound}", external: unit == byPorts,
		files: map[string]string{
			"password": password,
			"bin/serve": "#!/bin/sh\necho $$ >@dir/pid\n" +
				"FAKE_STORE=@dir/store STALWART_RECOVERY_ADMIN='admin:" + password + "' exec @stalwart --config @dir/config.json\n",
			"config.json": stalwartConfig, "store/objects": stalwartStore,
		},
		ways: map[string]way{"health": wrongPassword, "sessions": byKernel, "queue": wrongPassword, "deliveries": wrongPassword, "unit": unit},
	}
}

var subjects = map[string]subject{
	"process": {config: "driver: process, process: {argv: [serve], " + counted, service: "submission", ways: ofCommands(ownChild)},
	"exec":    {config: "driver: exec, exec: {start: [start], stop: [stop], status: [status], " + counted, service: "submission", ways: ofCommands(toolBreaks)},
	"systemd": {config: "driver: systemd, systemd: {unit: mail.service, " + counted, service: "submission", ways: ofCommands(toolBreaks)},
	"builtin": {
		config: "driver: builtin, check: {command: [health], interval: 1s}", service: "imap",
		ways: map[string]way{"health": toolNeverWorks, "sessions": inMemory, "queue": inMemory, "deliveries": inMemory, "unit": inMemory},
	},
	"stalwart": {
		config: "driver: stalwart, change_mode: restart, stalwart: {program: @stalwart, config: @dir/config.json, hostname: mail.example.test, admin: admin, allow_recovery_admin: true, " +
			"password_file: @dir/password, management_port: @manage, env: {FAKE_STORE: @dir/store}}",
		service: "submission", more: ", {name: smtp-outbound}",
		files: map[string]string{"password": password, "config.json": stalwartConfig},
		ways:  map[string]way{"health": wrongPassword, "sessions": byKernel, "queue": wrongPassword, "deliveries": wrongPassword, "unit": ownChild},
	},
	"external": {
		config: "driver: external, storage: nfs-1, check: {command: [health], interval: 1s}", service: "submission", external: true,
		ways: map[string]way{"health": toolNeverWorks, "sessions": byKernel, "queue": notAsked, "deliveries": notAsked, "unit": byPorts},
	},
	"stalwart-exec":     stalwartUnder("driver: exec, change_mode: restart, exec: {start: [start], stop: [stop], status: [status]}", toolBreaks),
	"stalwart-systemd":  stalwartUnder("driver: systemd, change_mode: restart, systemd: {unit: mail.service}", toolBreaks),
	"stalwart-external": stalwartUnder("driver: external", byPorts),

	"postfix":  {config: "preset: postfix, " + standIn, service: "submission", ways: ofCommands(ownChild)},
	"dovecot":  {config: "preset: dovecot, storage: nfs-1, " + standIn, service: "imap", ways: ofStore(toolNeverWorks)},
	"cyrus":    {config: "preset: cyrus, storage: nfs-1, " + standIn, service: "imap", files: diskOf, ways: ofStore(toolNeverWorks)},
	"radicale": {config: "preset: radicale, storage: nfs-1, " + standIn, service: "webdav", files: diskOf, ways: ofStore(toolNeverWorks)},
	"apache":   {config: "preset: apache, storage: nfs-1, " + standIn, service: "webdav", ways: ofStore(wrongTLS)},
}

var observations = []string{"health", "sessions", "queue", "deliveries", "unit"}

func TestTheTableHasEachPresetAndObservation(t *testing.T) {
	for _, name := range slices.Concat(config.PresetNames(), []string{"process", "exec", "systemd", "builtin", "external", "stalwart", "stalwart-exec", "stalwart-systemd", "stalwart-external"}) {
		for _, what := range observations {
			if subjects[name].ways[what] == "" {
				t.Errorf("%s has no way to make %s unknown, and no reason for that", name, what)
			}
		}
	}
}

func TestAnUnknownObservationIsShownAndNeverCountsAsZero(t *testing.T) {
	require.Long(t)
	eachWay(t, "exec")
}

func TestEachDriverAndPresetShowsItsUnknownObservations(t *testing.T) {
	require.Slow(t)
	for name, d := range subjects {
		if name != "exec" && !d.external {
			eachWay(t, name)
		}
	}
}

func TestAnExternalDaemonShowsItsUnknownObservations(t *testing.T) {
	require.Slow(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	for name, d := range subjects {
		if d.external {
			eachWay(t, name)
		}
	}
}

func eachWay(t *testing.T, name string) {
	for what, how := range subjects[name].ways {
		if !strings.HasPrefix(string(how), "none: ") {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				unknown(t, subjects[name], what, how)
			})
		}
	}
}

func unknown(t *testing.T, d subject, what string, how way) {
	h := newMailHost(t, d)
	h.configure(d, map[way]string{wrongTLS: ", tls: implicit"}[how])
	if how == toolNeverWorks {
		h.write("broken-"+what, "")
	}
	h.start(d)
	switch how {
	case toolBreaks:
		h.write("broken-"+what, "")
	case wrongPassword:
		h.agent.Stop()
		h.write("password", "a wrong one")
		h.agent.Start()
	}
	h.shows(what, what == "health" || what == "unit" || how == wrongPassword)
	h.checkFinds(what)

	h.CLI("node", "drain", "mail", "--allow-stop").OK(t)
	if what != "health" {
		h.drainWaits()
	}
	_ = os.Remove(h.dir + "/broken-" + what)
	h.write("password", password)
	h.Until(bound, "the drain ends, and no notice is left", func(s *cluster.Status) error {
		if !drained(s) || s.State != "ok" || s.Sentences.Include(reasons.ObservationUnknown) {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		return nil
	})
	h.CLI("node", "ok-to-stop", "mail", "--allow-stop").OK(t)
}

// The host's sendmail can add mail to the queue of a stopped daemon.
func TestAStoppedDaemonWithAnUnknownQueueKeepsItsNode(t *testing.T) {
	require.Long(t)
	t.Parallel()
	d := subjects["process"]
	h := newMailHost(t, d)
	h.configure(d, "")
	h.start(d)
	h.CLI("node", "drain", "mail", "--wait").OK(t)
	h.write("broken-queue", "")
	h.shows("queue", false)
	h.checkFinds("queue")
	h.drainWaits()
}

// start starts the agents, and waits until both nodes serve.
func (h *mailHost) start(d subject) {
	services := []string{d.service}
	if d.more != "" {
		services = append(services, "smtp-outbound")
	}
	if d.external {
		start := exec.Command(h.dir + "/bin/start")
		start.Dir, start.Env = h.agent.Data, append(os.Environ(), h.path())
		if err := errors.Join(os.MkdirAll(start.Dir, 0o700), start.Run()); err != nil {
			h.t.Fatal(err)
		}
	}
	h.agent.Start()
	h.StartAgents(bound, cluster.Builtin(h.t, "other", "", "", services...))
	h.Until(bound, "both nodes are there", func(s *cluster.Status) error {
		if len(s.Nodes) != 2 {
			return errors.New(h.agent.Output())
		}
		return nil
	})
	text := "name: mail\npolicy: {drain_delay: 0s}\npools: [{name: all, services: [" + strings.Join(services, ", ") + "], all: true}]\nservices:\n"
	for _, name := range services {
		text += "  - {name: " + name + ", floor: 1, drain_timeout: 1h}\n"
	}
	h.CLI("topology", "apply", "-f", h.File("topology.yaml", text), "--yes").OK(h.t)
	h.Until(bound, "both nodes serve", func(s *cluster.Status) error {
		if s.Ready()[d.service] != 2 {
			return errors.New(s.Sentences.String())
		}
		return nil
	})
}

// shows waits until status and the events name an unknown observation.
func (h *mailHost) shows(what string, degraded bool) {
	h.t.Helper()
	h.Until(bound, "status shows the unknown "+what, func(s *cluster.Status) error {
		if !s.Sentences.Include(reasons.ObservationUnknown, "mail", what) || (s.State == "degraded") != degraded {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		return nil
	})
	var list struct{ Events []cluster.Event }
	if err := h.JSON(&list, "event", "list", "--kind", "node.notice"); err != nil ||
		!slices.ContainsFunc(list.Events, func(e cluster.Event) bool { return e.Node == "mail" }) {
		h.t.Errorf("events: %+v, %v", list, err)
	}
}

// checkFinds runs `agent check`. It has no earlier results, so it reports a check that has
// never passed as one that fails.
func (h *mailHost) checkFinds(what string) {
	h.t.Helper()
	type notice struct{ Unknown, Text string }
	var found struct {
		Daemons []struct {
			Works   *bool
			Notices []notice
		}
	}
	r := cluster.RunWith(h.t, []string{h.path()}, "agent", "check", "--config", h.agent.Config, "-o", "json")
	if err := json.Unmarshal([]byte(r.Stdout), &found); err != nil || len(found.Daemons) != 1 {
		h.t.Fatalf("%v: %s", err, r)
	}
	d := found.Daemons[0]
	if r.Code != 1 || !(what == "health" && d.Works != nil && !*d.Works) &&
		!slices.ContainsFunc(d.Notices, func(n notice) bool { return n.Unknown == what && strings.Contains(n.Text, "fix: ") }) {
		h.t.Errorf("agent check: %s", r)
	}
}

func drained(s *cluster.Status) bool { return s.Nodes[0].ID == "mail" && s.Nodes[0].Drained }

// drainWaits checks that the node is not given free, although it has no session and no mail.
func (h *mailHost) drainWaits() {
	h.t.Helper()
	refuses := func(s *cluster.Status) error {
		var answer struct{ Reasons cluster.Reasons }
		if err := h.JSON(&answer, "node", "ok-to-stop", "mail", "--allow-stop"); err == nil || !answer.Reasons.Include(reasons.LeftOnNode, "mail") || drained(s) {
			return fmt.Errorf("ok-to-stop: %w, %s; status: %s", err, answer.Reasons, s.Sentences)
		}
		return nil
	}
	h.Until(bound, "ok-to-stop refuses", refuses)
	cluster.HoldsFor(h.t, time.Second, "the drain waits", func() error {
		s, err := h.Status()
		if err != nil {
			return err
		}
		return refuses(s)
	})
}
