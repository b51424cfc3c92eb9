package faults

import (
	"testing"
	"time"
)

// Every byte between members, and between them and agents, takes up to 60 ms each way.
func TestTheNetworkIsSlow(t *testing.T) {
	runScenario(t, scenario{runs: 10, wired: true, fault: func(s *testbed) {
		s.proxies.delay.Store(int64(s.between(5*time.Millisecond, 60*time.Millisecond)))
		keepFault(10 * time.Second)
		s.load.Reaches(10)
		s.proxies.delay.Store(0)
	}})
}

// A firewall forgets all connections. They stay open and carry nothing, but new ones
// work.
func TestConnectionsAreHalfOpen(t *testing.T) {
	runScenario(t, scenario{runs: 20, wired: true, fault: func(s *testbed) {
		s.proxies.silence()
		s.load.Reaches(10)
	}})
}
