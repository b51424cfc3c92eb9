package session

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/fsm/effect"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheDelayOfADrainCountsFromWhenTheSecondariesKnow(t *testing.T) {
	for name, test := range map[string]struct{ deadline, wait, delay, timeout time.Duration }{
		"soon":                {0, 2, 7, 60},
		"after the limit":     {0, 50, 35, 60},
		"before a deadline":   {20, 2, 7, 13},
		"close to a deadline": {20, 18, 20, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				d.Register("n", "imap")
				d.Apply("name: t\npools: [{name: all, services: [imap], all: true}]\nservices: [{name: imap, floor: 0, drain_timeout: 1m}]\ndns: {zone: z.test, ttl: 2s}\npolicy: {drain_delay: 5s}\n")
				d.Move("n", v1.Action_ACTION_START, "all", "test", "imap")
				confirm := func(version uint64) {
					d.Must(fsm.Command(&storev1.ConfirmZone{HasSecondaries: true, Version: version}))
				}
				var sent agentUpdate
				gets := func(delay, timeout time.Duration) {
					t.Helper()
					n := d.Machine.State().Node("n")
					next := updateOf(d.Machine.State(), n, nil)
					a := assignmentsFor(n)[0]
					if !next.newerThan(sent) || a.GetDnsWait() != nil || a.GetAwaitedZone() != 0 ||
						a.GetDrainDelay().AsDuration().Round(time.Second) != delay || a.GetDrainTimeout().AsDuration().Round(time.Second) != timeout {
						t.Errorf("want %v and %v, have %v", delay, timeout, a)
					}
					sent = next
				}
				before := d.Machine.State().ZoneVersion()
				confirm(before)
				d.Move("n", v1.Action_ACTION_DRAIN, "all", "test", "imap")
				confirm(before)
				gets(effect.MaxDNSWait+5*time.Second, time.Minute)
				if test.deadline != 0 {
					d.Must(fsm.Command(&storev1.DrainNode{Id: "n", Drained: true, Timeout: durationpb.New(test.deadline * time.Second)}))
					gets(test.deadline*time.Second, 0)
				}
				time.Sleep(test.wait * time.Second)
				confirm(d.Machine.State().ZoneVersion())
				gets(test.delay*time.Second, test.timeout*time.Second)
			})
		})
	}
}
