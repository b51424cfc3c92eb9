package postfix

import (
	"os/exec"
	"testing"

	"roster/agent/daemon/command"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

func TestAQuickCountIsThatOfThePresetsCommand(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	dir, usual := t.TempDir(), &filev1.DaemonConfig{}
	if err := new(strictyaml.Schema).Read("preset", []byte(preset), usual).Check(nil); err != nil {
		t.Fatal(err)
	}
	discovertest.Write(t, dir, "main.cf", "queue_directory = "+dir)
	discovertest.Write(t, dir, "master.cf", "")
	s := instanceIn(dir)
	process := s.daemon.Config.GetProcess()
	process.Queue = s.inInstance(usual.GetProcess().GetQueue()...)
	control := command.Control{Runner: s.daemon.Runner(), Commands: process}
	for _, step := range []struct {
		change string
		known  bool
	}{
		{"mkdir -p maildrop deferred/A incoming", false},
		{"mkdir active", true},
		{"touch incoming/unfinished; install /dev/null deferred/A/A1", true},
		{"install /dev/null active/A1; install -D /dev/null hold/B2; install /dev/null maildrop/C3", true},
		{"cd active; seq 1000 | xargs touch; chmod +x *", false},
		{"rm active/*", true},
	} {
		if err := exec.Command("env", "-C", dir, "sh", "-ec", step.change).Run(); err != nil {
			t.Fatal(err)
		}
		want, err := control.Queued(t.Context())
		got, known := s.QuickCount(t.Context())
		agrees := err == nil && got == *want
		if known != step.known || agrees != known {
			t.Errorf("after %q: %d, known: %v; the command: %v", step.change, got, known, err)
		}
	}
	process.Queue = s.inInstance("sh", "-c", "echo 7")
	if _, known := s.QuickCount(t.Context()); known {
		t.Error("it replaces the operator's command")
	}
}
