package report

import (
	"testing"

	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

func TestAPortThatNeverTrustedThisHostOnlyWarnsIfTheBalancerMayUseIt(t *testing.T) {
	for _, refuses := range []bool{false, true} {
		n := UnclearProbe(WorstProbe(MarkNotTried([]error{probe.ErrDistrusted, nil}, nil, func() bool { return refuses })))
		if unknown := n.GetUnknown() == v1.Observed_OBSERVED_HEALTH; unknown != refuses || n.GetAdvice() == refuses {
			t.Errorf("it refuses the balancer: %v; %v", refuses, n)
		}
	}
}
