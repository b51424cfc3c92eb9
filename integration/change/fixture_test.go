package change

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"roster/integration/cluster"
	"roster/integration/site"
)

// fixture is a site with its test.
type fixture struct {
	*site.Site
	t     *testing.T
	nodes []cluster.Node
}

func newFixture(t *testing.T, nodes []cluster.Node) *fixture {
	t.Helper()
	return &fixture{site.New(t, cluster.Options{}, nodes), t, nodes}
}

// begin applies a model and starts the checker.
func (s *fixture) begin(model string) *cluster.Status {
	s.t.Helper()
	status := s.Apply(model, s.TopologyFile(model, nil))
	s.Watch(s.nodes)
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Expect(model, status.Ready())
	s.untilAnswering(model, serving(s.MustAssignments()))
	return status
}

// serving returns the services that should answer, with their nodes.
func serving(all []site.Assignment) map[string]bool {
	set := map[string]bool{}
	for _, d := range all {
		if d.Wanted == "serving" {
			set[d.Service+" "+d.Node] = true
		}
	}
	return set
}

// plan has the keys of `roster topology plan -o json` that tests read.
type plan struct {
	Basis       string   `json:"basis"`
	KeepsFloors bool     `json:"keeps_floors"`
	Needs       []string `json:"needs"`
	Waves       []struct {
		Moves []move `json:"moves"`
	} `json:"waves"`
	BelowFloor []struct {
		Service string `json:"service"`
		Ready   int    `json:"ready"`
		Floor   int    `json:"floor"`
	} `json:"below_floor"`
	LowestReady map[string]int `json:"lowest_ready"`
}

type move struct {
	Service string       `json:"service"`
	Node    string       `json:"node"`
	Pool    string       `json:"pool"`
	Action  string       `json:"action"`
	Reason  cluster.Text `json:"reason"`
}

// planOf returns the plan for a topology file.
func (s *fixture) planOf(file string) plan {
	s.t.Helper()
	var shown struct {
		Plan plan `json:"plan"`
	}
	cluster.Until(s.t, site.Bound, "plan "+file, func() error { return s.JSON(&shown, "topology", "plan", "-f", file) })
	return shown.Plan
}

// applyPlan applies exactly the plan that was shown. After an error, the caller should make
// a new plan, since the cluster may have changed. For example, a node may have been
// suspect for a moment.
func (s *fixture) applyPlan(file string, shown plan, flags ...string) error {
	s.t.Helper()
	result := s.CLI(append([]string{"topology", "apply", "-f", file, "--plan", shown.Basis, "--allow-stop"}, flags...)...)
	switch {
	case result.Code == 0:
		return nil
	case strings.Contains(result.Stderr, "not up"), strings.Contains(result.Stderr, "plan"):
		return fmt.Errorf("%s", result)
	}
	s.t.Fatal(result.String())
	return nil
}

// applied applies a topology file, and does not wait until it is settled.
func (s *fixture) applied(file string, flags ...string) plan {
	s.t.Helper()
	var shown plan
	cluster.Until(s.t, site.Bound, "apply "+file, func() error {
		shown = s.planOf(file)
		return s.applyPlan(file, shown, flags...)
	})
	return shown
}

// rollout has the keys of `roster rollout status -o json` that tests read.
type rollout struct {
	State string `json:"state"`
	Pause *struct {
		Actor  string       `json:"actor"`
		Reason cluster.Text `json:"reason"`
	} `json:"pause"`
	Waiting cluster.Texts `json:"waiting"`
	Starts  int           `json:"starts"`
	Stops   int           `json:"stops"`
}

// untilRollout waits until the rollout meets a condition.
func (s *fixture) untilRollout(what string, as func(rollout) bool) rollout {
	s.t.Helper()
	var shown struct {
		Rollout rollout `json:"rollout"`
	}
	cluster.Until(s.t, site.Bound, what, func() error {
		shown.Rollout = rollout{}
		if err := s.JSON(&shown, "rollout", "status"); err != nil {
			return err
		}
		if !as(shown.Rollout) {
			return fmt.Errorf("it is %+v", shown.Rollout)
		}
		return nil
	})
	return shown.Rollout
}

// until waits until the assignments meet a condition.
func (s *fixture) until(what string, condition func([]site.Assignment) error) {
	s.t.Helper()
	cluster.Until(s.t, site.Bound, what, func() error {
		now, err := s.Assignments()
		if err != nil {
			return err
		}
		return condition(now)
	})
}

// drains waits until a service drains on a node.
func (s *fixture) drains(service, node string) {
	s.t.Helper()
	s.until(service+" drains on "+node, func(now []site.Assignment) error {
		if !slices.ContainsFunc(now, func(d site.Assignment) bool { return d.Node == node && d.Service == service && d.Wanted == "draining" }) {
			return fmt.Errorf("assigned: %+v", now)
		}
		return nil
	})
}

// wantWords fails the test unless a text has all these words.
func wantWords(t *testing.T, what, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%s: %q is not said in:\n%s", what, word, text)
		}
	}
}

// addressOf returns the address of a service on a node.
func (s *fixture) addressOf(service, node string) string {
	s.t.Helper()
	for _, target := range cluster.Targets(s.nodes...) {
		if target.Node == node && target.Service == service {
			return target.Address
		}
	}
	s.t.Fatalf("there is no %s on %s", service, node)
	return ""
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
