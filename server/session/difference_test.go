package session

import (
	"testing"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestADeliveryOfADrainedNodeIsStoredAtOnce(t *testing.T) {
	stopped := func(deliveries uint32) *v1.ServiceReport {
		return &v1.ServiceReport{Service: node.Outbound, State: v1.ServiceState_SERVICE_STATE_STOPPED, Sessions: &deliveries}
	}
	if got := compare(stopped(0), stopped(1)); got != diffState {
		t.Errorf("its beginning: %v", got)
	}
	if got := compare(stopped(1), stopped(0)); got != diffCounts {
		t.Errorf("its end: %v", got)
	}
}
