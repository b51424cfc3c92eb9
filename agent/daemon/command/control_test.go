package command

import (
	"testing"

	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestAServiceWithoutAPortIsIdleOnlyWhereTheQueueIsCounted(t *testing.T) {
	spec := daemon.Spec{Name: "postfix", Dir: t.TempDir(), Services: []*v1.ServiceClaim{{Name: "smtp-outbound"}}}
	for _, c := range []struct {
		queue   []string
		counted bool
		queued  uint32
	}{
		{nil, false, 0},
		{[]string{"sh", "-c", "echo warning: mail system is down >&2; echo 3"}, true, 3},
		{[]string{"false"}, false, 0},
		{[]string{"echo", "none"}, false, 0},
	} {
		o := daemon.Observation{Services: map[string]daemon.Service{"smtp-outbound": {}}}
		Control{Spec: spec, Commands: &filev1.ProcessConfig{Queue: c.queue}}.Count(t.Context(), &o)
		sessions := o.Services["smtp-outbound"].Sessions
		if (o.Queued != nil) != c.counted || (sessions != nil) != c.counted || c.counted && (*o.Queued != c.queued || *sessions != 0) {
			t.Errorf("%v: %+v", c.queue, o)
		}
	}
}
