package fsm

import (
	"fmt"
	"maps"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// commandGenerator generates random commands for a state. Some of them are valid,
// others are not.
type commandGenerator struct {
	t *rapid.T
	m *Machine
}

func (s commandGenerator) node() string { return nodeID(rapid.IntRange(1, 6).Draw(s.t, "node")) }

func (s commandGenerator) service() string {
	return rapid.SampledFrom(allServices[:3]).Draw(s.t, "service")
}

func (s commandGenerator) services() []string {
	return rapid.SliceOfNDistinct(rapid.SampledFrom(allServices[:3]), 1, 3, rapid.ID).Draw(s.t, "services")
}

func (s commandGenerator) often() bool { return rapid.IntRange(0, 7).Draw(s.t, "often") != 0 }

func (s commandGenerator) instance(id string) string {
	if n := s.m.State().Node(id); n != nil && s.often() {
		return n.GetInstance()
	}
	return rapid.SampledFrom([]string{"i1", "i2", "i3"}).Draw(s.t, "instance")
}

func (s commandGenerator) basis(id string) *storev1.NodeBasis {
	n := s.m.State().Node(id)
	b := &storev1.NodeBasis{Node: id, Generation: n.GetGeneration(), State: n.GetState()}
	if !s.often() {
		b.Generation += 1
	}
	return b
}

func (s commandGenerator) topology() *v1.Topology {
	t := &v1.Topology{Name: rapid.SampledFrom([]string{"one", "two"}).Draw(s.t, "name")}
	services := s.services()
	for i, service := range services {
		t.Pools = append(t.Pools, &v1.Pool{
			Name: fmt.Sprintf("p%d", i), Services: []string{service}, Size: &v1.Pool_Count{Count: rapid.Uint32Range(1, 2).Draw(s.t, "count")},
		})
		t.Services = append(t.Services, &v1.Service{Name: service, Floor: new(rapid.Uint32Range(0, 2).Draw(s.t, "floor"))})
	}
	if s.often() {
		s.addOptions(t)
	}
	return t
}

// addOptions adds further floors, shared pools and a canary to a topology.
func (s commandGenerator) addOptions(t *v1.Topology) {
	for i, of := range t.GetServices() {
		if rapid.Bool().Draw(s.t, "per zone") {
			of.Floors = append(of.Floors, &v1.Floor{Min: 1, Per: "zone"})
		}
		if rapid.Bool().Draw(s.t, "in a zone") {
			of.Floors = append(of.Floors, &v1.Floor{Min: 1, Where: labels("zone", "a1", "a2")})
		}
		if rapid.Bool().Draw(s.t, "by label") {
			of.Floors = append(of.Floors, &v1.Floor{Min: 1, Per: "a", Where: labels("zone", "a1")})
		}
		if t.Pools[i].Shared = !s.often(); !t.Pools[i].Shared && rapid.Bool().Draw(s.t, "scales") {
			t.Pools[i].Size = &v1.Pool_Scale{Scale: &v1.Scale{Metric: "sessions", Target: 0.5, Max: 3}}
		}
	}
	if rapid.Bool().Draw(s.t, "has canary") {
		t.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{
			Canary: rapid.Uint32Range(0, 1).Draw(s.t, "canary"), OnFail: v1.OnFail(rapid.IntRange(0, 2).Draw(s.t, "on_fail")),
		}}
	}
}

func (s commandGenerator) command() proto.Message {
	id := s.node()
	switch rapid.IntRange(0, 31).Draw(s.t, "command") {
	case 0:
		m := member(rapid.SampledFrom([]string{"m1", "m2", "m3", "m4"}).Draw(s.t, "member"))
		return &storev1.PutMember{Member: m}
	case 1:
		return &storev1.RemoveMember{Id: rapid.SampledFrom([]string{"m1", "m2"}).Draw(s.t, "member")}
	case 2:
		c := apply(s.topology())
		c.AllowStop, c.AllowShortage, c.AllowBelowFloor = s.often(), s.often(), !s.often()
		if !s.often() {
			c = &storev1.ApplyTopology{RollbackTo: rapid.Uint64Range(1, 5).Draw(s.t, "rollback"), AllowStop: true, AllowShortage: true}
		}
		return c
	case 3, 4:
		c := claims(s.services()...)
		if s.often() {
			c = grouped(s.services()...)
		}
		c.Mode = v1.AgentMode(rapid.IntRange(0, 2).Draw(s.t, "mode"))
		c.Services[0].NeverStop = !s.often()
		c.Services[0].Storage = rapid.SampledFrom([]string{"", node.Local, "files"}).Draw(s.t, "storage")
		c.Zone = rapid.SampledFrom([]string{"a1", "a2", "a3"}).Draw(s.t, "zone")
		return &storev1.RegisterNode{
			Id: id, Instance: s.instance(id), Claims: c, ReportedGeneration: rapid.Uint64Range(0, 4).Draw(s.t, "generation"), Address: "10.0.0.1",
		}
	case 5, 6, 7:
		n := s.m.State().Node(id)
		c := &storev1.ReportNode{Id: id, Instance: s.instance(id), ReportedGeneration: n.GetGeneration()}
		if !s.often() && c.GetReportedGeneration() > 0 {
			c.ReportedGeneration--
		}
		for _, service := range s.services() {
			state := serving
			if !s.often() {
				state = v1.ServiceState(rapid.IntRange(1, 6).Draw(s.t, "state"))
			}
			c.Reports = append(c.Reports, &v1.ServiceReport{Service: service, State: state, Sessions: new(rapid.Uint32Range(0, 1).Draw(s.t, "sessions"))})
		}
		if !s.often() {
			c.HostFreeze, c.Ahead = "by hand", &v1.SetVersion{Epoch: 1, Generation: rapid.Uint64Range(0, 90).Draw(s.t, "ahead")}
		}
		return c
	case 8:
		c := &storev1.SetNodeStates{Changes: []*storev1.NodeStateChange{
			{Id: id, Instance: s.instance(id), State: v1.NodeState(rapid.IntRange(0, 3).Draw(s.t, "state"))},
			{Id: s.node(), Instance: "i1", State: v1.NodeState_NODE_STATE_DOWN},
		}}
		if !s.often() {
			c.Changes[0].State, c.Changes[0].ClosedServices = v1.NodeState_NODE_STATE_SUSPECT, []string{s.service()}
		}
		if !s.often() {
			c.SafeMode = &storev1.SafeModeChange{Reason: reasons.Quote("they were heard")}
			if rapid.Bool().Draw(s.t, "holds") {
				c.SafeMode.SafeMode = &v1.SafeMode{SilentNodeCount: rapid.Uint32Range(3, 4).Draw(s.t, "silent"), RegisteredNodeCount: 6, Slow: !s.often(), SilentNodes: []string{id}}
			}
		}
		return c
	case 9:
		c := &storev1.UpdateNode{Id: id, SetLabels: map[string]string{"a": s.service(), "b": "c"}, Capacity: new(rapid.Uint32Range(0, 2).Draw(s.t, "capacity"))}
		if rapid.Bool().Draw(s.t, "moves house") {
			c.Zone = new(rapid.SampledFrom([]string{"", "a1", "a4"}).Draw(s.t, "zone"))
		}
		return c
	case 10:
		return &storev1.CordonNode{Id: id, Cordoned: rapid.Bool().Draw(s.t, "cordoned")}
	case 11:
		return &storev1.RemoveNode{Id: id, Force: rapid.Bool().Draw(s.t, "force"), Drained: !s.often()}
	case 12, 13, 14:
		return s.failover(id)
	case 18, 19, 20:
		return s.maintenanceCommand(id)
	case 15, 16, 17:
		return s.rolloutCommand()
	default:
		return s.wave()
	}
}

// failover returns a random command about freezes, agents or approvals.
func (s commandGenerator) failover(id string) proto.Message {
	scope := rapid.SampledFrom([]string{"", "all", "node:" + id, "service:imap", "region:a", "pool:p0"}).Draw(s.t, "scope")
	freeze := rapid.SampledFrom([]string{"f1", "f2", "f3", "f4"}).Draw(s.t, "freeze")
	within := durationpb.New(time.Duration(rapid.IntRange(0, 30).Draw(s.t, "within")) * time.Second)
	switch rapid.IntRange(0, 11).Draw(s.t, "failover") {
	case 11:
		zone := &storev1.ConfirmZone{HasSecondaries: rapid.Bool().Draw(s.t, "secondaries"), Version: rapid.Uint64().Draw(s.t, "zone")}
		table := &storev1.PutUserTable{Table: &v1.UserTable{Store: id, Epoch: s.m.State().Cluster().GetEpoch(), Version: 1, Hosts: []*v1.UserHost{{Node: id}}}}
		return rapid.SampledFrom([]proto.Message{
			&storev1.ReportRenderer{Name: id}, &storev1.ForgetRenderer{Name: id}, zone, table, &storev1.ConfirmFenced{Id: id},
			failedRound(freeze, id, within.GetSeconds()), &storev1.ForgetVerifier{Name: freeze}, lostHost(id, true, false),
			&storev1.AcceptItems{Acceptances: []*v1.Acceptance{{Item: id, Reason: freeze}}}, &storev1.WithdrawItems{Items: []string{id}},
			&storev1.NoteBackup{Kind: v1.BackupKind_BACKUP_KIND_SNAPSHOT, Address: "192.0.2.9"},
			&storev1.NoteBalancer{Name: id, Tested: v1.PortState_PORT_STATE_OPEN},
			&storev1.SetUnproven{Node: id, NodeIndex: s.m.State().Node(id).GetIndex(), Unproven: []*v1.Unproven{{Service: "imap", AwaitsTest: true}}},
			&storev1.NoteSessions{Kind: EventSessionsStopped, Service: freeze, Nodes: []string{id}},
		}).Draw(s.t, "report")
	case 0:
		return &storev1.DrainNode{Id: id, Drained: rapid.Bool().Draw(s.t, "drained"), Timeout: within}
	case 1:
		return &storev1.ActivateNode{Id: id, Observe: rapid.Bool().Draw(s.t, "observe")}
	case 2:
		return &storev1.AdoptNode{Id: id}
	case 3:
		return &storev1.ReplaceNode{Id: id, Force: s.often()}
	case 4:
		return &storev1.CreateFreeze{Freeze: &v1.Freeze{Id: freeze, Scope: scope, Reason: reasons.Quote("r")}, Duration: within}
	case 5:
		c := &storev1.DeleteFreezes{Expired: true}
		if !s.often() {
			c = &storev1.DeleteFreezes{Id: freeze}
		}
		return c
	case 6:
		return &storev1.ExitSafeMode{Reason: "r", Duration: within}
	case 7:
		c := &storev1.DecidePlan{Approval: &v1.Approval{Id: freeze, Cause: v1.Cause(rapid.IntRange(0, 2).Draw(s.t, "cause")), Rejected: !s.often()}}
		if c.Approval.Moves = s.moves(id); !s.often() {
			c.Service, c.Approval.Moves = "imap", nil
		}
		return c
	case 8:
		c := &storev1.SettleRollout{Revision: s.m.State().Topology().GetRevision(), Order: s.m.State().RolloutOrder().GetOrder()}
		if !s.often() {
			c.Order--
		}
		return c
	case 9:
		return &storev1.NoteAgent{Id: id, Instance: "i9", Reason: reasons.Quote("r")}
	default:
		if s.often() {
			return &storev1.NoteAgent{Id: id, Instance: "i9", Reason: reasons.Quote("r")}
		}
		return &storev1.RaiseEpoch{Epoch: s.m.State().Cluster().GetEpoch() + rapid.Uint64Range(0, 1).Draw(s.t, "epoch")}
	}
}

// maintenanceCommand returns a random command about a maintenance.
func (s commandGenerator) maintenanceCommand(id string) proto.Message {
	m := s.m.State().Maintenance()
	if !maintenance.Active(m) && s.often() {
		if nodes := s.m.State().Nodes(); len(nodes) > 0 {
			id = rapid.SampledFrom(nodes).Draw(s.t, "registered").GetId()
		}
		settings := &v1.MaintenanceSettings{Work: v1.MaintenanceWork(rapid.Int32Range(0, 3).Draw(s.t, "work"))}
		settings.NoDrain = settings.GetWork() == maintenance.Command && rapid.Bool().Draw(s.t, "no drain")
		settings.Undo = settings.GetNoDrain() && s.often()
		return &storev1.StartMaintenance{Nodes: []string{id}, Settings: settings}
	}
	if m != nil && s.often() {
		id = m.GetNodes()[0].GetNode()
	}
	switch rapid.IntRange(0, 8).Draw(s.t, "maintenance") {
	case 0, 1:
		return &storev1.AskMaintenance{Run: m.GetRun(), Leave: !s.often()}
	case 2:
		return &storev1.ReportMaintenance{Run: m.GetRun(), Node: id, Outcome: v1.MaintenanceOutcome(rapid.Int32Range(0, 3).Draw(s.t, "outcome")), NoReboot: !s.often()}
	case 3:
		return &storev1.ResumeMaintenance{}
	case 4:
		return &storev1.AbortMaintenance{}
	}
	phase := maintenance.Find(m, id).GetPhase()
	c := &storev1.AdvanceMaintenance{Run: m.GetRun(), Node: id, Phase: phase, NextPhase: phase + 1}
	if !s.often() {
		c.NextPhase, c.Failure = phase, reasons.Quote("late")
	}
	return c
}

// rolloutCommand returns a random command about a rollout.
func (s commandGenerator) rolloutCommand() proto.Message {
	state := s.m.State()
	switch rapid.IntRange(0, 5).Draw(s.t, "steer") {
	case 5:
		size := &v1.PoolSize{Pool: "p0", Size: rapid.Uint32Range(0, 4).Draw(s.t, "size"), Reason: reasons.Quote("r"), Emptiest: []string{s.node()}}
		return &storev1.ResizePools{Basis: state.PlanningIndex(), Sizes: []*v1.PoolSize{size}}
	case 0, 1:
		return &storev1.PauseRollout{Paused: rapid.Bool().Draw(s.t, "paused"), Reason: "r"}
	case 2:
		return &storev1.AbortRollout{Reason: "r"}
	default:
		c := &storev1.SettleCanary{Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder(), Passed: !s.often()}
		if rapid.Bool().Draw(s.t, "failed") {
			c.Failure = reasons.Quote("a node went down")
		}
		if rapid.Bool().Draw(s.t, "well") {
			c.HealthyTime = timestamppb.New(began)
		}
		if !s.often() {
			c.Order--
		}
		return c
	}
}

// addParts adds the floors for parts of the nodes that a leader would send: one for
// each value of a label.
func (s commandGenerator) addParts(c *storev1.MoveAssignments) {
	effective := s.m.State().Effective()
	c.WithParts = true
	for _, of := range effective.GetServices() {
		for _, f := range of.GetFloors() {
			if f.GetPer() == "" {
				c.Parts = append(c.Parts, &storev1.FloorInForce{Service: of.GetName(), Where: f.GetWhere()})
				continue
			}
			for _, value := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a1", "a2", "imap"}), 0, 3, rapid.ID).Draw(s.t, "values") {
				where := maps.Clone(f.GetWhere())
				if where == nil {
					where = map[string]*v1.LabelValues{}
				}
				where[f.GetPer()] = &v1.LabelValues{Values: []string{value}}
				c.Parts = append(c.Parts, &storev1.FloorInForce{Service: of.GetName(), Where: where})
			}
		}
	}
	if !s.often() {
		c.Parts = append(c.Parts, &storev1.FloorInForce{Service: "imap", Where: labels("b", "c")})
	}
}

func (s commandGenerator) wave() *storev1.MoveAssignments {
	state := s.m.State()
	c := &storev1.MoveAssignments{TopologyRevision: state.Topology().GetRevision(), Counted: []*storev1.NodeBasis{s.basis(s.node())}}
	if rapid.Bool().Draw(s.t, "with parts") {
		s.addParts(c)
	}
	c.AllowBelowFloor = !s.often()
	for range rapid.IntRange(0, 3).Draw(s.t, "nodes") {
		id := s.node()
		c.Nodes = append(c.Nodes, &storev1.NodeMoves{Basis: s.basis(id), Moves: s.moves(id)})
	}
	return c
}

func (s commandGenerator) moves(id string) (moves []*v1.Move) {
	state := s.m.State()
	for range rapid.IntRange(1, 3).Draw(s.t, "moves") {
		service, pool := s.service(), ""
		for _, p := range state.Effective().GetPools() {
			if p.GetServices()[0] == service {
				pool = p.GetName()
			}
		}
		action := v1.Action_ACTION_START
		if have := node.Assignment(state.Node(id), service); have != nil || !s.often() {
			action = v1.Action(rapid.IntRange(0, 5).Draw(s.t, "action"))
		}
		moves = append(moves, &v1.Move{Service: service, Pool: pool, Node: id, Action: action, StandIn: !s.often(), Cause: v1.Cause(rapid.IntRange(1, 2).Draw(s.t, "cause"))})
	}
	return moves
}
