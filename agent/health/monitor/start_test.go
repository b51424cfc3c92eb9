package monitor

import (
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestReportsSayHowLongAStartTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		claims := []*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}, {Name: "jmap", Daemon: "mail"}}
		m := New(claims)
		probe := func(state v1.ServiceState) {
			m.Service("imap").PutProbe(1, &v1.ServiceReport{Service: "imap", State: state})
		}
		work := func(seconds int) {
			for range seconds {
				time.Sleep(time.Second)
				m.Daemon("mail").StartAdvanced()
			}
		}
		restartAgent := func() {
			saved := m.saved()
			m = New(claims)
			m.Recall(saved, servesIMAP)
		}
		for _, step := range []struct {
			name string
			do   func()
			want time.Duration
		}{
			{"no start", func() { probe(stopped); work(30) }, 0},
			{"a start that makes progress", func() { probe(starting); work(75) }, 70 * time.Second},
			{"a pause", func() { time.Sleep(5 * time.Second) }, 70 * time.Second},
			{"its end", func() { probe(serving) }, 80 * time.Second},
			{"a restart of the agent", func() { restartAgent(); probe(serving) }, 80 * time.Second},
			{"one during a start", func() {
				probe(starting)
				work(40)
				restartAgent()
				probe(starting)
				work(40)
				probe(serving)
			}, 80 * time.Second},
			{"a port that opens in the running daemon", func() { probe(starting); time.Sleep(time.Second); probe(serving) }, 80 * time.Second},
			{"a start without an end", func() { probe(starting); work(600) }, node.LongestStart},
			{"its failure", func() { probe(failing) }, 80 * time.Second},
			{"a quick start", func() { probe(starting); work(2); probe(serving) }, 0},
		} {
			step.do()
			for _, service := range []string{"imap", "jmap"} {
				if got := node.StartDuration(m.Service(service).report); got != step.want {
					t.Errorf("after %s, %s has %s, want %s", step.name, service, got, step.want)
				}
			}
		}
	})
}

func TestAFailedStartStartsAgainOnlyWithProgress(t *testing.T) {
	m, imap := newWithNeed()
	imap.PutProbe(1, &v1.ServiceReport{Service: "imap", State: failing, Gone: true})
	m.Daemon("mail").PutActivity(Activity{Runs: true})
	if m.Daemon("mail").StartAdvanced(); imap.State() != failing {
		t.Error("the progress of a second process has hidden the failure of the running one")
	}
	m.Daemon("mail").PutActivity(Activity{})
	imap.KeepFailure(time.Now().Add(time.Hour))
	if m.Daemon("mail").StartAdvanced(); imap.State() != failing {
		t.Error("progress has hidden the failure, although the failed attempts took as long")
	}
	imap.KeepFailure(time.Now())
	if m.Daemon("mail").StartAdvanced(); imap.State() != starting {
		t.Errorf("after progress, it is %s", imap.State())
	}
}
