package members

import (
	"fmt"
	"os"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestASiteWithNewAddressesIsRecoveredAndGrowsAgain(t *testing.T) {
	require.Real(t)
	c := cluster.New(t, cluster.Options{Members: 2})
	c.Leader(bound)
	old := c.Members
	for _, m := range old {
		m.Stop()
	}
	first, second := c.NewMember(old[0].Name, nil), c.NewMember(old[1].Name, nil)
	if err := os.CopyFS(first.Data, os.DirFS(old[0].Data)); err != nil {
		t.Fatal(err)
	}
	cluster.Run(t, "member", "recover", "--allow-revoked-users", "--data", first.Data, "--yes", "--address", first.Address, "--raft-address", first.RaftAddress).OK(t)
	c.Members = []*cluster.Member{first}
	first.Start()
	c.Leader(bound)
	c.Join(second).OK(t)
	second.Start()
	c.Members = append(c.Members, second)
	c.Until(bound, "both vote at their new addresses", func(s *cluster.Status) error {
		for _, m := range s.Members {
			if !m.Voter || m.Address != first.Address && m.Address != second.Address {
				return fmt.Errorf("%+v", s.Members)
			}
		}
		if len(s.Members) != 2 {
			return fmt.Errorf("%+v", s.Members)
		}
		return nil
	})
}
