package users

import (
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/require"
)

func TestAMoveOfTheVerifiersAccountFailsNoRound(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	s.turnOn()
	verify := []string{"verify", "--user", accounts.User(1), "--password-file", s.File("password", accounts.Password), "--allow-unverified"}
	s.CLI(verify...).OK(t)

	// Each node is drained once, so the account's group must move.
	run := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "1s", "--", "true")
	codes := make(map[int]int)
	for run.Running() {
		result := s.CLI(verify...)
		codes[result.Code]++
		if result.Code == 2 {
			t.Error(result)
		} else if result.Code != 0 {
			t.Log(result)
		}
	}
	if run.ExitCode() != 0 {
		t.Error(run.Output())
	}
	s.CLI(verify...).OK(t)
	t.Logf("rounds by exit code: %v", codes)
}
