package leader

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/internal/maintenance"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Operators start, resume and abort maintenances and drain nodes, while members stop and the
// leader changes. Each subtest is the schedule of one seed. The world checks the floors.
func TestMaintenancesAndDrainsNeverTakeTooManyNodesTogether(t *testing.T) {
	followSchedules(t, 0, 10)
}

func TestNewSchedulesOfMaintenancesNeverTakeTooManyNodesTogether(t *testing.T) {
	require.Soak(t)
	first, _ := strconv.ParseUint(os.Getenv("ROSTER_SEED"), 10, 64) // without one, it begins at 0
	followSchedules(t, first, 500)
}

func followSchedules(t *testing.T, first uint64, schedules int) {
	grants := 0
	for seed := first; seed < first+uint64(schedules); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			size := []string{"all: true", "count: 5"}[random.IntN(2)]
			file := fmt.Sprintf("name: t\npools: [{name: mail, services: [imap], %s}]\nservices: [{name: imap, floor: %d}]\n", size, 2+random.IntN(4))
			inSite(t, 6, 3+2*random.IntN(2), file, func(s *site) { grants += s.followSchedule(random) })
		})
	}
	if t.Logf("%d grants", grants); grants < schedules {
		t.Error("the schedules hardly reach a grant")
	}
}

func (s *site) followSchedule(random *rand.Rand) (grants int) {
	node := func() string { return s.all()[random.IntN(len(s.hosts))] }
	needed := len(s.voters)/2 + 1
	safe := func(id string) bool { return !s.drained(id) }
	done := map[string]bool{}
	// An operator's drain may come between the leader's decision and its entry in the log.
	racing := make(chan string, 1)
	s.Fail(func(c *storev1.Command) error {
		if a := c.GetAdvanceMaintenance(); a.GetPhase() == maintenance.Draining && a.GetNextPhase() == maintenance.Working {
			select {
			case id := <-racing:
				s.try(&storev1.DrainNode{Id: id, Drained: true})
			default:
			}
		}
		return nil
	})
	granted := map[string]bool{}
	s.each = func() {
		m := s.m()
		if maintenance.Active(m) && len(maintenance.In(m, maintenance.Draining, maintenance.Working, maintenance.Returning, maintenance.Baking)) > int(m.GetSettings().GetMaxNodes()) {
			s.t.Fatalf("too many nodes are taken: %v", m)
		}
		for _, e := range m.GetNodes() {
			id, is := e.GetNode(), maintenance.Active(m) && maintenance.Granted(e) && e.GetFailure() == nil
			fresh := is && !granted[id] && e.GetPhase() == maintenance.Working
			granted[id] = is
			if key := fmt.Sprint(m.GetId(), id); e.GetPhase() == maintenance.Done {
				done[key] = true
			} else if done[key] {
				s.t.Fatalf("%s is repeated: %v", id, m)
			}
			left := slices.DeleteFunc(slices.Clone(s.voters), func(id string) bool { return !safe(id) })
			if fresh {
				grants++
				away := s.Unavailable(s.t.Context(), left)
				left = slices.DeleteFunc(left, func(id string) bool { return slices.Contains(away, id) })
			}
			if fresh && slices.Contains(s.voters, id) && len(left) < needed {
				s.t.Fatalf("with the grant of %s, only %v are sure to answer: %v", id, left, m)
			}
		}
	}
	s.work = func(id string) v1.MaintenanceOutcome {
		if random.IntN(6) == 0 {
			return workFailed
		}
		return s.reboot(id)
	}
	for range 30 {
		switch id := node(); random.IntN(12) {
		case 0, 1, 2, 3:
			nodes := s.all()
			random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
			active := maintenance.Active(s.m())
			if run, refusal := s.try(&storev1.StartMaintenance{Nodes: nodes, Settings: settingsOf(maintenance.Reboot, 1+random.Uint32N(4))}); refusal == "" {
				if s.run = run; active {
					s.t.Fatal("a second maintenance has started")
				}
			}
		case 4:
			s.drainBesideGrants(id, needed)
		case 5, 6:
			s.try(&storev1.DrainNode{Id: id})
		case 7:
			if len(racing) == 0 {
				racing <- id
			}
		case 8:
			if id != s.Leader() && len(s.Unavailable(s.t.Context(), []string{id})) == 0 {
				s.stopMember(id, time.Duration(random.IntN(30))*time.Second)
			}
		case 9:
			if s.newLeader(); random.IntN(3) == 0 {
				s.try(&storev1.AbortMaintenance{})
			}
		default:
			if maintenance.Active(s.m()) {
				s.resume()
			}
		}
		s.pass(time.Duration(random.IntN(8000)) * time.Millisecond)
		s.each() // a grant of the last moment is checked before the next fault
	}

	// Without further trouble, the maintenance ends.
	s.Fail(nil)
	s.work = s.reboot
	for round := 0; maintenance.Active(s.m()); round++ {
		if round > 30 {
			s.t.Fatalf("it does not end: %v\n%s", s.m(), s.story())
		}
		for _, n := range s.Machine.State().Nodes() {
			if e := s.entry(n.GetId()); e.GetPhase() == maintenance.Pending || e.GetPhase() == maintenance.Done || e.GetPhase() == maintenance.Baking {
				s.try(&storev1.DrainNode{Id: n.GetId()})
			}
		}
		s.resume()
		s.until(time.Minute, func() bool { return s.m().GetState() != maintenance.Running })
	}
	return grants
}

// drainBesideGrants drains a node. If that is accepted, its host and the granted ones must be able
// to stop together.
func (s *site) drainBesideGrants(id string, needed int) {
	was := s.drained(id)
	if _, refusal := s.try(&storev1.DrainNode{Id: id, Drained: true}); refusal != "" || was || !slices.Contains(s.voters, id) {
		return
	}
	left := slices.DeleteFunc(slices.Clone(s.voters), func(other string) bool { return other == id || maintenance.Granted(s.entry(other)) })
	if len(left) < needed {
		s.t.Fatalf("the drain of %s leaves only %v: %v", id, left, s.m())
	}
}
