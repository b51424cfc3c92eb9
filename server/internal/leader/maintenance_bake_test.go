package leader

import (
	"testing"
	"time"

	"roster/fsm"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A spare keeps the slot of n1, so its bake tests nothing. Its service first starts when n2 drains.
func TestWorkThatBreaksANodeAfterItsBakeReachesNoOtherNode(t *testing.T) {
	for name, answer := range map[string]func(*site){
		"repaired": func(s *site) {
			clear(s.hosts["n1"].broken)
			s.Must(fsm.Command(&storev1.RetryNode{Id: "n1"}))
		},
		"cordoned": func(s *site) { s.Must(fsm.Command(&storev1.CordonNode{Id: "n1", Cordoned: true})) },
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, 5, 0, "name: t\npools: [{name: mail, services: [imap], count: 4}]\nservices: [{name: imap, floor: 1}]\n", func(s *site) {
				s.leader = ""
				s.work = func(id string) v1.MaintenanceOutcome {
					s.hosts[id].broken["imap"] = true
					return succeeded
				}
				s.start(settingsOf(maintenance.Command, 1))
				s.pass(15 * time.Minute) // longer than a backoff
				s.hasWorked("n1")
				if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.DoneNodeNotReady || why.GetArgs()["node"] != "n1" || s.drained("n2") {
					t.Fatalf("n2 is drained: %v, and waits for %v\n%s", s.drained("n2"), why, s.story())
				}
				s.work = func(string) v1.MaintenanceOutcome { return succeeded }
				answer(s)
				s.awaitState(finished)
			})
		})
	}
}
