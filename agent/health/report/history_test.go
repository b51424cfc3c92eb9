package report

import (
	"strings"
	"testing"
	"time"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// play returns the history after some events, and the time then. An event is a duration to wait, or one of these:
// a failure of 5 s, one that most peers share, a peer that begins to fail, and its recovery.
func play(t *testing.T, events string) (h History, at time.Time) {
	at, covers := now, false
	for event := range strings.FieldsSeq(events) {
		switch event {
		case "fails", "all-fail":
			if h = h.Began(at); event == "all-fail" {
				h = h.Shared().Shared()
			}
			at = at.Add(5 * time.Second)
			h = h.Over(at)
		case "peer-fails", "peer-recovers":
			covers = event == "peer-fails"
			h = h.Covering(covers, 1, at)
		default:
			wait, err := time.ParseDuration(event)
			if err != nil {
				t.Fatal(err)
			}
			at = at.Add(wait)
			h = h.Covering(covers, 1, at)
		}
	}
	return h, at
}

func TestWhichFailuresMakeAServiceUnsteadyOrShowALackOfRoom(t *testing.T) {
	type verdict struct{ unsteady, lacksRoom bool }
	steady, unsteady, lacksRoom := verdict{}, verdict{unsteady: true}, verdict{lacksRoom: true}
	for events, want := range map[string]verdict{
		"fails 5s fails":                   steady,
		"fails 5s fails 5s fails":          unsteady,
		"fails 14m fails 14m fails":        unsteady,
		"fails 5s fails 15m fails":         steady,
		"all-fail 5s all-fail 5s all-fail": steady,
		"fails 5s all-fail 5s fails":       steady,
		// The time that it must be calm follows the pause before its last failure.
		"fails 5s fails 5s fails 59s":                              unsteady,
		"fails 5s fails 5s fails 60s":                              steady,
		"fails 5s fails 5s fails 70s fails 3m":                     unsteady,
		"fails 5s fails 5s fails 70s fails 4m":                     steady,
		"fails 14m fails 14m fails 15m":                            steady,
		"fails 5s fails 5s fails -1h":                              steady,
		"peer-fails 10s fails":                                     steady,
		"peer-fails 10s fails 10s fails":                           lacksRoom,
		"peer-fails 10s all-fail 10s all-fail":                     lacksRoom,
		"fails 1m peer-fails 10s fails 9s fails":                   lacksRoom,
		"peer-fails 10s fails 10s fails 15m":                       steady,
		"peer-fails 10s fails 10s fails peer-recovers 1m":          steady,
		strings.Repeat("peer-fails 8s peer-recovers 1s fails ", 2): lacksRoom,
		// It has carried the clients of its peer for a long time. Only failures in quick succession show an overload.
		"peer-fails 1h all-fail 5m all-fail 5m all-fail":   steady,
		"peer-fails 1h all-fail 10s all-fail 10s all-fail": lacksRoom,
		// It fails although its peer has clients again, or at the same time as that peer.
		"peer-fails 10s fails 10s fails 10s fails":                       unsteady,
		"peer-fails 10s all-fail 10s all-fail 10s all-fail 10s all-fail": unsteady,
		strings.Repeat("peer-fails 1s fails peer-recovers 5s ", 3):       unsteady,
	} {
		h, at := play(t, events)
		if got := (verdict{h.Unsteady(at), h.LacksRoom(at)}); got != want {
			t.Errorf("%s: %+v, want %+v", events, got, want)
		}
	}
}

func TestAnUnsteadyServiceWarnsOnlyWhileItsCheckFails(t *testing.T) {
	h, at := play(t, "fails 5s fails 5s fails")
	for _, fails := range []bool{false, true} {
		r := &v1.ServiceReport{State: serving, CheckFailed: fails}
		h.AddTo(r, at)
		warns := len(r.GetNotices()) == 1 && r.GetNotices()[0].GetCode() == health.WarnFlaps
		if !r.GetUnsteady() || warns != fails {
			t.Errorf("its check fails: %t, report: %v", fails, r)
		}
	}
}
