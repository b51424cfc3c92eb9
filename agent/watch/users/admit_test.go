package users

import (
	"errors"
	"testing"
	"testing/synctest"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestOpenPeerPortsKeepUsersOffAndStopNoServer(t *testing.T) {
	for by, refuses := range map[v1.Grouping]bool{v1.Grouping_GROUPING_OFF: true, v1.Grouping_GROUPING_BY_NAME: false} {
		synctest.Test(t, func(t *testing.T) {
			h := start(t, t.TempDir(), "first")
			h.with(func() { h.review.HasPeerPorts, h.noFirewall = true, errors.New("nft is not installed") })
			table := h.table(1, 128)
			table.Grouping = by
			h.after(table, func() {
				if (h.last.GetGuard().GetFault() != "") != refuses || h.closed != nil {
					t.Errorf("%v: the guard is %v, and the server is closed for %v", by, h.last.GetGuard(), h.closed)
				}
			})
			if notices := h.Notices(); len(notices) != 1 || notices[0].GetCode() != usergroup.WarnPortsOpen {
				t.Errorf("%v: the notices are %v", by, notices)
			}
		})
	}
}

func TestTheFirstRulesNeedAWayToThePeersFromTheOwnAddress(t *testing.T) {
	for own, works := range map[string]bool{"127.0.0.1:7430": true, "127.0.0.3:7430": false} {
		if err := dialsFromOwnAddress(own, []string{"127.0.0.1:7440", "no address"}); (err == nil) != works {
			t.Errorf("%s: %v", own, err)
		}
	}
}
