package faults

import (
	"syscall"
	"testing"
	"time"
)

func TestAMemberIsSuspended(t *testing.T) {
	runScenario(t, scenario{runs: 30, slice: 1, fault: func(s *testbed) {
		m := s.any()
		m.Signal(syscall.SIGSTOP)
		keepFault(s.between(200*time.Millisecond, 30*time.Second))
		m.Signal(syscall.SIGCONT)
	}})
}
