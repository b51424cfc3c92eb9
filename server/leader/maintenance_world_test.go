package leader

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	succeeded    = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED
	workFailed   = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED
	disconnected = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED
	finished     = v1.MaintenanceState_MAINTENANCE_STATE_DONE

	// fiveOfWhichFour leaves room for one drain at a time.
	fiveOfWhichFour = "name: t\npools: [{name: mail, services: [imap], all: true}]\nservices: [{name: imap, floor: 4}]\n"
	rebootsIn       = 15 * time.Second
	catchesUpIn     = 3 * time.Second
)

// site is a world with the nodes n1, n2 and so on, members on the first ones, and an operator who
// runs a maintenance. Each member has the id of its node.
type site struct {
	*world
	voters, services []string

	mu sync.Mutex
	// leader is the member that leads. away has when each stopped member has caught up again.
	leader string
	away   map[string]time.Time

	// run is that of the connected caller, or 0. work is the caller's command.
	run  uint64
	work func(node string) v1.MaintenanceOutcome
	// worked has the nodes for which the command ran. boots has when each rebooting host is back.
	worked []string
	boots  map[string]time.Time
	// noReboot has the nodes whose result says that they need no reboot.
	noReboot []string
	// each is called in every step. It may be nil.
	each func()
}

func inSite(t *testing.T, nodes, members int, file string, f func(*site)) {
	t.Helper()
	inSiteWithSchema(t, fsm.Schema, nodes, members, file, f)
}

func inSiteWithSchema(t *testing.T, schema uint32, nodes, members int, file string, f func(*site)) {
	t.Helper()
	inSiteServing(t, schema, nodes, members, file, []string{"imap"}, f)
}

func inSiteServing(t *testing.T, schema uint32, nodes, members int, file string, services []string, f func(*site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{Log: fixture.NewWithSchema(t, schema), t: t, view: NewLiveness(2*time.Second, time.Now()), hosts: map[string]*host{}}
		s := &site{world: w, services: services, leader: "n1", away: map[string]time.Time{}, boots: map[string]time.Time{}}
		s.work = s.reboot
		for i := range nodes {
			id := fmt.Sprintf("n%d", i+1)
			w.hosts[id] = &host{id: id, services: map[string]*service{}, broken: map[string]bool{}}
			if i < members {
				w.PutMember(id, "1", fsm.Schema)
				s.voters, w.hosts[id].members = append(s.voters, id), []string{id}
			}
			s.boot(id)
		}
		w.Apply(file)
		w.run(10 * time.Second)
		f(s)
	})
}

func (s *site) Voters() []string { return s.voters }

func (s *site) Leader() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leader
}

func (s *site) HandOver(_ context.Context, member string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leader = member
	return nil
}

func (s *site) Unavailable(_ context.Context, members []string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(members), func(id string) bool { return !time.Now().Before(s.away[id]) })
}

func (s *site) On(_ context.Context, _ *fsm.State, nodes ...*v1.Node) (members []string) {
	for _, n := range nodes {
		members = append(members, n.GetHostMembers()...)
	}
	return members
}

func (s *site) stopMember(id string, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.away[id] = time.Now().Add(d)
}

// boot registers an agent with a new boot id.
func (s *site) boot(id string) {
	s.restore(id)
	s.Must(fsm.Command(&storev1.RegisterNode{
		Id: id, Instance: fixture.Instance(id), Claims: fixture.Claims(s.services...), Capability: 3, BootId: time.Now().String(), ReportedGeneration: s.hosts[id].generation,
	}))
}

// reboot is the usual command. It is not a fault, so the world still checks the floors.
func (s *site) reboot(id string) v1.MaintenanceOutcome {
	if s.Leader() == id {
		s.t.Errorf("the host of the leader %s was granted", id)
	}
	before := s.answering()
	s.kill(id)
	s.faulted = false
	s.checkFloors(before)
	s.boots[id] = time.Now().Add(rebootsIn)
	s.stopMember(id, rebootsIn+catchesUpIn)
	return disconnected
}

func (s *site) m() *v1.Maintenance { return s.Machine.State().Maintenance() }

func (s *site) entry(id string) *v1.MaintenanceNode { return maintenance.Find(s.m(), id) }

func (s *site) drained(id string) bool {
	return s.Machine.State().Node(id).GetSettings().GetDrain() != nil
}

// try proposes an operator's command, and returns the code of its refusal.
func (s *site) try(command proto.Message) (index uint64, refusal string) {
	result, err := s.Propose(s.t.Context(), fixture.User, "", fsm.Command(command))
	if err != nil {
		s.t.Fatal(err)
	}
	return result.GetIndex(), result.GetRefusal().GetReason().GetCode()
}

func settingsOf(work v1.MaintenanceWork, most uint32) *v1.MaintenanceSettings {
	return &v1.MaintenanceSettings{Work: work, MaxNodes: most, BakeDuration: durationpb.New(2 * time.Second), ReturnTimeout: durationpb.New(40 * time.Second)}
}

func (s *site) plan(settings *v1.MaintenanceSettings) *v1.PlanMaintenanceResponse {
	state := s.Machine.State()
	return PlanMaintenance(s.t.Context(), state, state.Effective(), s, nil, state.Nodes(), settings, s.now())
}

// start starts a maintenance of all nodes.
func (s *site) start(settings *v1.MaintenanceSettings) {
	s.t.Helper()
	plan := s.plan(settings)
	if len(plan.GetObstacles()) > 0 {
		s.t.Fatalf("it cannot start: %v", reasons.Keys(plan.GetObstacles()))
	}
	s.run = s.Must(fsm.Command(StartOfMaintenance(s.Machine.State(), plan, ""))).GetIndex()
}

// resume ends the caller, if there is one, and begins a new run.
func (s *site) resume() {
	s.t.Helper()
	s.try(&storev1.AskMaintenance{Run: s.m().GetRun(), Leave: true})
	s.run = s.Must(fsm.Command(&storev1.ResumeMaintenance{})).GetIndex()
}

// until lets the leader, the hosts and the caller work until done returns true, but at most for d.
func (s *site) until(d time.Duration, done func() bool) bool {
	ctx, cancel := context.WithCancel(s.t.Context())
	var leading sync.WaitGroup
	leading.Go(func() {
		loop := New(Config{Machine: s.Machine, Proposer: s, Caller: "roster://test/member/m1", Now: s.now})
		var proving sync.WaitGroup
		defer proving.Wait()
		proving.Go(func() { _ = loop.FollowProofs(ctx) })
		_ = loop.Maintain(ctx, s.view, s)
	})
	defer leading.Wait()
	defer cancel()
	_, ok := s.runUntil(d, func() bool {
		if s.each != nil {
			s.each()
		}
		for _, id := range s.all() {
			if at, down := s.boots[id]; down && !time.Now().Before(at) {
				delete(s.boots, id)
				s.boot(id)
			}
		}
		s.call()
		return done()
	})
	return ok
}

// call does one step of the caller.
func (s *site) call() {
	if s.run == 0 || !maintenance.Active(s.m()) {
		return
	}
	if !maintenance.Asked(s.m(), s.now().Add(10*time.Second)) {
		s.try(&storev1.AskMaintenance{Run: s.run})
	}
	for _, id := range maintenance.In(s.m(), maintenance.Working) {
		if s.entry(id).GetFailure() == nil && s.m().GetSettings().GetWork() != maintenance.Restart {
			s.worked = append(s.worked, id)
			if outcome := s.work(id); s.run != 0 {
				s.try(&storev1.ReportMaintenance{Run: s.run, Node: id, Outcome: outcome, NoReboot: slices.Contains(s.noReboot, id)})
			}
		}
	}
}

func (s *site) await(what string, done func() bool) {
	s.t.Helper()
	if !s.until(20*time.Minute, done) {
		s.t.Fatalf("never: %s\n%v\n%s", what, s.m(), s.story())
	}
}

func (s *site) awaitState(state v1.MaintenanceState) {
	s.t.Helper()
	s.await(state.String(), func() bool { return s.m().GetState() == state })
}

func (s *site) pass(d time.Duration) { s.until(d, func() bool { return false }) }

func (s *site) hasWorked(want ...string) {
	s.t.Helper()
	if !slices.Equal(s.worked, want) {
		s.t.Fatalf("the command ran for %v, not %v\n%v", s.worked, want, s.m())
	}
}

// stopsAt waits until the maintenance stops, and checks why.
func (s *site) stopsAt(id, code string) {
	s.t.Helper()
	s.awaitState(maintenance.Stopped)
	if got := s.entry(id).GetFailure(); got.GetCode() != code || !s.drained(id) {
		s.t.Fatalf("%s is drained: %v, and failed with %v\n%v", id, s.drained(id), got, s.m())
	}
}
