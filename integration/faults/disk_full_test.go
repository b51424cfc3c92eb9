package faults

import (
	"testing"
	"time"
)

// A member stops if its writes fail. It starts again when the disk has free space.
func TestADiskIsFull(t *testing.T) {
	runScenario(t, scenario{runs: 10, slice: 1, disk: small, fault: func(s *testbed) {
		m := s.any()
		free := fill(s.t, diskOf(m))
		s.endsWithin(m, s.between(5*time.Second, 30*time.Second))
		s.load.Reaches(10)
		free()
	}})
}
