package health

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAHoldIsToldFromAFailure(t *testing.T) {
	const serving, failing = v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_FAILING
	flaps := []*v1.Notice{{Code: WarnFlaps}}
	newPart := []*v1.Signal{{Name: PartSignal("queue"), Value: False, PassedElsewhere: true}}
	for name, c := range map[string]struct {
		report *v1.ServiceReport
		held   bool
	}{
		"no report":          {nil, false},
		"ready":              {&v1.ServiceReport{State: serving}, false},
		"fails":              {&v1.ServiceReport{State: serving, CheckFailed: true}, false},
		"held":               {&v1.ServiceReport{State: serving, CheckFailed: true, Notices: flaps}, true},
		"held, and hangs":    {&v1.ServiceReport{State: failing, Notices: flaps}, false},
		"another part fails": {&v1.ServiceReport{State: serving, CheckFailed: true, Notices: flaps, Signals: newPart}, false},
	} {
		if got := OnlyHeld(c.report); got != c.held {
			t.Errorf("%s: OnlyHeld is %t", name, got)
		}
	}
}
