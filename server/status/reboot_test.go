package status

import (
	"testing"
	"testing/synctest"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestWithUsersAndNoLeaderNoNodeMayReboot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		state := s.Machine.State()
		said := new(Cache).Compute(Input{State: state, Stale: true}).GetSentences()
		if slice.Find(said, (*v1.Reason).GetCode, reasons.NoLeader).GetArgs()["users"] == "" {
			t.Errorf("status says %v", reasons.Keys(said))
		}
	})
}
