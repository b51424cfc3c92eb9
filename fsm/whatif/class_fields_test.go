package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// alike has the fields that no rule reads, and those whose effect is in other fields.
// Labels matter only if a rule names them, and the generation only if it is above the
// reported one. Certificates, signals and proofs matter only through the grade.
var alike = map[protoreflect.Name][]protoreflect.Name{
	"Node": {
		"id", "instance", "labels", "generation", "agent_version", "agent_capability", "host_members", "daemons", "queue_move", "register_time", "index", "assignment_index", "supersedes",
		"process", "address", "second_agent", "renamed_to", "trust", "boot_id", "kept_services", "unproven",
	},
	"NodeClaims":    {"region", "zone", "labels", "capacity", "mode", "balancer_address"},
	"ServiceClaim":  {"local_queue", "task", "user_proxy", "endpoints", "driver"},
	"NodeSettings":  {"region", "zone", "labels", "capacity", "cordon_reason", "activated"},
	"NodeDrain":     {"create_time", "deadline_time", "actor", "reason", "maintenance", "stop_daemons", "keep_queue", "outlasts_maintenance"},
	"SetVersion":    {"epoch", "generation"},
	"Assignment":    {"node", "reason", "retry_time", "drain_idle", "awaited_zone"},
	"ServiceReport": {"sessions", "detail", "diagnosis", "pid", "retry_time", "notices", "daemon_stopped", "certificate", "signals", "unplaced", "standby", "unchecked", "port_tests", "checked_work_time"},
	"Backoff":       {"reason"},
}

func TestAFieldTellsNodesApartUnlessItIsListed(t *testing.T) {
	at, why, labels := stamp(-time.Second), reasons.Quote("work"), map[string]string{"a": "b"}
	n := &v1.Node{
		Id: "node-1", Instance: "i", Region: "a", Zone: "a1", Labels: labels, Capacity: 100, Mode: v1.AgentMode_AGENT_MODE_ACT,
		State: v1.NodeState_NODE_STATE_SUSPECT, StateChangeTime: at, ReturnTime: at, Flaps: 1, RegisterTime: at,
		Claims: &v1.NodeClaims{Region: "a", Zone: "a1", Labels: labels, Capacity: 100, Mode: v1.AgentMode_AGENT_MODE_ACT, BalancerAddress: ":1", Services: []*v1.ServiceClaim{{
			Name: "imap", ChangeMode: v1.ChangeMode_CHANGE_MODE_RESTART, Daemon: "d", Storage: "local", LocalQueue: true, AlwaysOn: true, Task: true, UserProxy: true, DeliversTo: "local",
			Endpoints: []*v1.Endpoint{{}}, Driver: "exec", NeverStop: true,
		}}},
		Settings: &v1.NodeSettings{
			Region: new("a"), Zone: new("a1"), Labels: labels, Capacity: proto.Uint32(100), Cordoned: true, CordonReason: why,
			Drain: &v1.NodeDrain{CreateTime: at, DeadlineTime: at, Actor: "ann", Reason: why, Maintenance: 1, StopDaemons: true, KeepQueue: true, OutlastsMaintenance: true, AllowStop: new(true)}, Activated: true,
		},
		Assignments: []*v1.Assignment{{
			Service: "imap", Node: "node-1", Wanted: v1.Wanted_WANTED_SERVING, Pool: "imap", Reason: why, ChangeTime: at, DrainTimeout: durationpb.New(1),
			Revision: 1, StandIn: true, UnreadyTime: at, RestartTime: at, DrainDelay: durationpb.New(1), DrainIdle: durationpb.New(1), RetryTime: at,
			DnsWait: durationpb.New(1), AwaitedZone: 1,
		}},
		Reports: []*v1.ServiceReport{{
			Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, ChangeTime: stamp(-24 * time.Hour), Sessions: proto.Uint32(1), Detail: "busy", Pid: 1,
			QueuedMessages: proto.Uint32(1), RetryTime: at, CheckFailed: true, Notices: []*v1.Notice{{}}, RefusesClients: true, PortClosed: true, DaemonStopped: true, QueueKept: true, Gone: true, Unplaced: true, Standby: true,
			Certificate: v1.Validity_VALIDITY_EXPIRED, Unchecked: true, CheckFailedLong: true, Signals: []*v1.Signal{{}}, Diagnosis: &v1.Diagnosis{},
			StartDuration: durationpb.New(time.Minute), Unsteady: true, TooFewNodes: 1, PortTests: []*v1.PortTest{{}}, CheckedWorkTime: at,
		}},
		Backoffs:   []*v1.Backoff{{Service: "imap", Failures: 1, LastFailureTime: at, Reason: why}},
		Generation: 2, SettingsChanges: 1, ReportedGeneration: 1, AgentVersion: "1", AgentCapability: 1, Index: 1, AssignmentIndex: 1,
		Ahead: &v1.SetVersion{Epoch: 1, Generation: 1}, HostFreeze: "work", Supersedes: &v1.SetVersion{}, Unconfirmed: true, NeedsPool: true, UserGroups: 64, LocalData: []string{"imap"},
		Process: "p", Address: "::1", SecondAgent: &v1.SecondAgent{}, RenamedTo: "node-2", Trust: 1, BootId: "b", HostMembers: []string{"m"},
		Daemons: []*v1.DaemonReport{{}}, QueueMove: &v1.QueueMove{}, KeptServices: []string{"imap"}, MissedHeartbeats: true, Unproven: []*v1.Unproven{{}},
	}
	rules := (&Cluster{Topology: topology.Effective(&v1.Topology{Name: "x"}), Now: midday}).rules()
	key := rules.key(n)
	var check func(m protoreflect.Message)
	check = func(m protoreflect.Message) {
		whole, fields := proto.Clone(m.Interface()).ProtoReflect(), m.Descriptor().Fields()
		for i := range fields.Len() {
			field := fields.Get(i)
			if !m.Has(field) {
				t.Errorf("this test does not set %s", field.FullName())
				continue
			}
			m.Clear(field)
			differ := rules.key(n) != key
			m.Set(field, whole.Get(field))
			if differ == slices.Contains(alike[m.Descriptor().Name()], field.Name()) {
				t.Errorf("%s: if a rule reads it, add it to rules.key; otherwise list it in alike", field.FullName())
			}
			switch message := field.Message(); {
			case !differ || message == nil || field.IsMap() || !strings.HasPrefix(string(message.FullName()), "roster."):
			case field.IsList():
				check(m.Get(field).List().Get(0).Message())
			default:
				check(m.Get(field).Message())
			}
		}
	}
	check(n.ProtoReflect())
}
