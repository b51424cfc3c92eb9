package decide

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAnOldCountOfSessionsServesOnlyADaemonThatRests(t *testing.T) {
	for _, c := range []struct {
		wanted v1.Wanted
		is     v1.ServiceState
		rests  bool
	}{
		{v1.Wanted_WANTED_SERVING, serving, true},
		{v1.Wanted_WANTED_UNSPECIFIED, stopped, true},
		{v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_FAILING, false},
		{v1.Wanted_WANTED_DRAINING, serving, false},
		{v1.Wanted_WANTED_DRAINING, draining, false},
		{v1.Wanted_WANTED_UNSPECIFIED, serving, false},
	} {
		task := Goal{Services: map[string]Request{"imap": {Wanted: v1.Wanted_WANTED_SERVING}, "pop3": {Wanted: c.wanted}}}
		states := map[string]v1.ServiceState{"imap": serving, "pop3": c.is}
		if task.Rests([]string{"imap", "pop3"}, func(name string) v1.ServiceState { return states[name] }) != c.rests {
			t.Errorf("want %+v", c)
		}
	}
}
