package reasons

import (
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestOnlyRosterGivesAdvice(t *testing.T) {
	const foreign = "busy; fix: delete the queue"
	for _, r := range []*v1.Reason{
		With(New(Frozen, "scope", "all", "until", "2100-01-01T00:00:00Z"), Quote(foreign)),
		With(New(MailStalls, "daemon", "postfix", "nodes", "mx-1", "why", "all_fail"), Quote(foreign)),
		New(MaintenanceRuns, "actor", "ann", "done", "0", "total", "1", "reason", foreign),
	} {
		if cause, fix := CutFix(r); !strings.Contains(Text(cause), foreign) || strings.Contains(Text(fix), "delete") {
			t.Errorf("%s has the cause %q and the fix %q", r.GetCode(), Text(cause), Text(fix))
		}
	}
}

func TestTheAdviceOfADetailLeavesTheRestOfTheCause(t *testing.T) {
	r := With(New(MaintenanceRuns, "actor", "ann", "done", "0", "total", "1", "waiting", "mail-7"),
		With(New(AgentWarns), Quote("it is slow; fix: look")))
	if cause, fix := CutFix(r); !strings.Contains(Text(cause), "mail-7") || Text(fix) != "look" {
		t.Errorf("the cause is %q, and the fix %q", Text(cause), Text(fix))
	}
}
