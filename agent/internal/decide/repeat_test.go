package decide

import (
	"testing"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

func TestARepeatedStartKeepsTheCauseOfTheLastOne(t *testing.T) {
	imap, all := Service{Name: "imap"}, Choices{"imap": {Mode: daemon.Open}}
	for name, c := range map[string]struct {
		last Attempt
		want v1.ServiceState
	}{
		"a first start":                  {Attempt{}, starting},
		"after a failure":                {Attempt{Want: all.Set(), Why: "no store"}, failing},
		"after a failure of another set": {Attempt{Want: daemon.Set{"jmap": daemon.Open}, Why: "no store"}, starting},
	} {
		if got := (Daemon{Last: c.last}).Announce(imap, all); got.GetState() != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
