package members

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// One host must not stop the other members, neither by an operator's command nor by a
// copied data folder.
func TestNoHostEndsAMajorityThatWorks(t *testing.T) {
	require.Real(t)
	s := &fixture{Site: site.New(t, cluster.Options{Members: 3}), t: t}
	stopped := s.others(s.Leader(bound))[0]
	left := s.others(stopped)
	file := filepath.Join(s.Dir, "roster.snapshot")
	s.CLI("member", "snapshot", "save", file).OK(t)
	stopped.Stop()
	copied := s.copyOf(stopped)

	refused := func(result cluster.Result, words ...string) {
		t.Helper()
		if result.Code != 1 {
			t.Errorf("it was not refused: %s", result)
		}
		wantWords(t, result.Stderr, words...)
	}
	refused(cluster.Run(t, "member", "recover", "--data", stopped.Data, "--yes"),
		"the other members still work", left[0].Name, left[1].Name, "roster server --data "+stopped.Data)
	further := s.NewMember("member-9", nil)
	refused(cluster.Run(t, append([]string{"member", "restore", "--from", file}, further.Place()...)...),
		"the other members still work", left[0].Name, left[1].Name, "roster join")
	if _, err := os.Stat(further.Data); !os.IsNotExist(err) {
		t.Errorf("a data folder was made: %v", err)
	}

	stopped.Start()
	s.Until(bound, "all members are available", func(status *cluster.Status) error {
		for _, m := range status.Members {
			if m.State != "up" {
				return fmt.Errorf("%s is %s", m.Name, m.State)
			}
		}
		return nil
	})
	certs := s.Certs("member", stopped.Name)
	refused(cluster.Run(t, "server", "--data", copied, "--listen", loopback.FreeAddress(t), "--raft-listen", loopback.FreeAddress(t),
		"--ca", certs.CA, "--cert", certs.Cert, "--key", certs.Key),
		"two processes run as one member", stopped.RaftAddress, "move "+copied+" away")
	s.Until(bound, "status names both processes", func(status *cluster.Status) error {
		if !status.Sentences.Include("MEMBER_TWICE", stopped.Name, stopped.RaftAddress) {
			return fmt.Errorf("%v", status.Sentences)
		}
		return nil
	})
	for _, m := range s.Members {
		if !m.Running() {
			t.Errorf("%s has ended", m.Name)
		}
	}
}
