package guides

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"roster/integration/rig/await"
)

// status is a part of what `roster status -o json` prints.
type status struct {
	State    string
	Settled  bool
	Services map[string]struct{ Nodes []string }
	Problems []struct{ Cause struct{ Code string } }
}

// count returns the number of ready nodes of a service in some regions.
func (s status) count(service string, in ...region) (ready int) {
	for _, r := range in {
		for _, node := range r.nodes() {
			if slices.Contains(s.Services[service].Nodes, node) {
				ready++
			}
		}
	}
	return ready
}

// has reports whether a problem has this cause.
func (s status) has(code string) bool {
	for _, p := range s.Problems {
		if p.Cause.Code == code {
			return true
		}
	}
	return false
}

// awaitStatus waits until the status on a host meets a condition, and logs it.
func (s *site) awaitStatus(host, what string, holds func(status) bool) {
	s.t.Helper()
	err := await.Holds(farBound, time.Second, func() error {
		out, _ := s.try(host, "roster status -o json 2>/dev/null", "")
		var now status
		if err := json.Unmarshal([]byte(out), &now); err != nil || holds(now) {
			return err
		}
		return fmt.Errorf("it is %+v", now)
	})
	text, _ := s.try(host, "roster status --all", "")
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", what, err, text)
	}
	s.t.Logf("%s:\n%s", what, text)
}
