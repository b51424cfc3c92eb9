package status

import (
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAnUnreachedDovecotFailsClientsOnlyIfItHasUsers(t *testing.T) {
	for peer, hasUsers := range map[string]bool{"mail-2": true, "mail-6": false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "dovecot", dovecotHosts)
			s.shareUsers()
			s.addUnguarded("mail-6")
			all := &sources{in: Input{State: s.Machine.State()}}
			p := all.userFault(reasons.New(reasons.PeerUnreached, "nodes", "mail-1", "peer", peer))
			if explain.FailsClients(p.Effects[0]) != hasUsers {
				t.Errorf("%s has the effects %v", peer, p.Effects)
			}
		})
	}
}

func TestANodeThatHasReturnedInSafeModeFailsNoClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		silent := []string{"mail-1", "mail-3", "mail-5"}
		s.safeMode(&v1.SafeMode{SilentNodes: silent, SilentNodeCount: 3})
		s.lose(silent...)
		time.Sleep(time.Minute)
		for _, id := range silent {
			s.SetState(id, v1.NodeState_NODE_STATE_UP)
			s.Obey(id)
		}
		for _, f := range of(s.Machine.State()).GetFindings() {
			if explain.AnyIs(f.GetEffects(), reasons.EffectMayFail) {
				t.Error(f)
			}
		}
	})
}
