package fsm

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/canonical"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	clusterID = "c1"
	operator  = "roster://example/admin/ada"
)

// began is the time before the first entry of every test.
var began = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// testMachine is a machine with its log and the leader's clock.
type testMachine struct {
	t     testing.TB
	m     *Machine
	index uint64
	now   time.Time
	ids   uint64
	// The schema of the envelopes.
	schema uint32
	// All entries so far.
	log []logEntry
}

type logEntry struct {
	index uint64
	entry []byte
}

// blank returns a machine before init.
func blank(t testing.TB, l limits) *testMachine {
	return &testMachine{t: t, m: newMachine(l), now: began, schema: Schema}
}

// initialised returns a machine after init.
func initialised(t testing.TB) *testMachine { return initialisedWith(t, standardLimits) }

func initialisedWith(t testing.TB, l limits) *testMachine {
	b := blank(t, l)
	b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}})
	return b
}

// envelope returns a command in an envelope, as a leader writes it.
func (b *testMachine) envelope(command proto.Message) *storev1.Envelope {
	return &storev1.Envelope{
		Schema: b.schema, ClusterId: clusterID, Caller: operator, Time: timestamppb.New(b.now), Command: Command(command),
	}
}

// quotes reports whether a reason is the given text of an operator or an agent.
func quotes(r *v1.Reason, text string) bool { return proto.Equal(r, reasons.Quote(text)) }

// quotesDetail reports whether a reason has a code, and the given text as its only detail.
func quotesDetail(r *v1.Reason, code, text string) bool {
	return r.GetCode() == code && len(r.GetDetails()) == 1 && quotes(r.GetDetails()[0], text)
}

// apply applies envelopes in one entry, one second after the previous entry.
func (b *testMachine) apply(envelopes ...*storev1.Envelope) ([]*storev1.Result, error) {
	b.t.Helper()
	b.now = b.now.Add(time.Second)
	b.index++
	entry, err := EncodeEntry(envelopes)
	if err != nil {
		b.t.Fatal(err)
	}
	b.log = append(b.log, logEntry{b.index, entry})
	return b.m.Apply(b.index, entry)
}

// do applies one command in an entry of its own.
func (b *testMachine) do(command proto.Message) *storev1.Result {
	b.t.Helper()
	return b.send(b.envelope(command))
}

func (b *testMachine) send(env *storev1.Envelope) *storev1.Result {
	b.t.Helper()
	results, err := b.apply(env)
	if err != nil {
		b.t.Fatalf("apply: %v", err)
	}
	if len(results) != 1 {
		b.t.Fatalf("%d results for one command", len(results))
	}
	b.checkTexts(results[0])
	return results[0]
}

// checkTexts fails if the refusal or an event of the last entry lacks an argument of its text.
func (b *testMachine) checkTexts(result *storev1.Result) {
	b.t.Helper()
	all, events := []*v1.Reason{result.GetRefusal().GetReason()}, &b.m.State().events
	for i := events.len() - 1; i >= 0 && events.at(i).GetIndex() == b.index; i-- {
		all = append(all, reasons.Event(events.at(i)))
	}
	for _, r := range all {
		if r := (&v1.Reason{Code: r.GetCode(), Args: r.GetArgs()}); reasons.Lacking(r) != nil { // tests write their own details
			b.t.Fatalf("%s lacks an argument: %s", reasons.Key(r), reasons.Text(r))
		}
	}
}

// mustDo applies a command that must succeed.
func (b *testMachine) mustDo(command proto.Message) *storev1.Result {
	b.t.Helper()
	r := b.do(command)
	if r.GetRefusal() != nil {
		b.t.Fatalf("%T was refused: %v", command, r.GetRefusal())
	}
	if len(r.GetParts()) > 0 {
		b.t.Fatalf("%T was refused in part: %v", command, r.GetParts())
	}
	return r
}

// content returns the whole state as bytes, without its position in the log.
func (b *testMachine) content() string {
	var buf []byte
	_ = b.m.State().walk(func(r *storev1.SnapshotRecord) error {
		if r.GetHeader() == nil {
			buf = canonical.Append(buf, r.ProtoReflect())
		}
		return nil
	})
	return string(buf)
}

// refuse applies a command. It must be refused for the given reason, and change
// nothing.
func (b *testMachine) refuse(reason string, command proto.Message) *storev1.Result {
	b.t.Helper()
	before := b.content()
	r := b.do(command)
	if b.content() != before {
		b.t.Fatalf("%T was refused and changed something: %v", command, r)
	}
	if r.GetRefusal().GetReason().GetCode() != reason {
		b.t.Fatalf("%T: want refusal %s, got %v", command, reason, r)
	}
	if r.GetRefusal().GetCode() == 0 || reasons.Text(r.GetRefusal().GetReason()) == "" || r.GetChanged() {
		b.t.Fatalf("%T: a refusal without code or sentence: %v", command, r)
	}
	return r
}

// requestID returns the n-th request id of a test. Its time is a minute after
// began.
func requestID(n uint64) string {
	var id [16]byte
	var ms [8]byte
	binary.BigEndian.PutUint64(ms[:], uint64(began.Add(time.Minute).UnixMilli()))
	copy(id[:6], ms[2:])
	id[6], id[8] = 0x70, 0x80
	binary.BigEndian.PutUint32(id[12:], uint32(n))
	return uuid.UUID(id).String()
}

var allServices = []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}

// claims returns the claims of an agent that can run the given services, each
// in live mode.
func claims(services ...string) *v1.NodeClaims {
	c := &v1.NodeClaims{Region: "a", Zone: "a1"}
	for i, s := range services {
		c.Services = append(c.Services, &v1.ServiceClaim{
			Name: s, Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: uint32(1000 + i), Tls: v1.Tls_TLS_NONE}},
		})
	}
	return c
}

// grouped is like claims, but one daemon serves all services.
func grouped(services ...string) *v1.NodeClaims {
	c := claims(services...)
	for _, s := range c.GetServices() {
		s.Daemon, s.ChangeMode = "stalwart", v1.ChangeMode_CHANGE_MODE_RESTART
	}
	return c
}

func nodeID(n int) string { return fmt.Sprintf("node-%d", n) }

func instance(id string) string { return "i-" + id }

// register registers a node's agent.
func (b *testMachine) register(id string, c *v1.NodeClaims) *v1.Node {
	b.t.Helper()
	b.mustDo(&storev1.RegisterNode{Id: id, Instance: instance(id), Claims: c, Version: "1"})
	return b.m.State().Node(id)
}

// nodes registers n nodes that can run every service.
func (b *testMachine) nodes(n int) {
	b.t.Helper()
	for i := range n {
		b.register(nodeID(i+1), claims(allServices...))
	}
}

// unified returns a topology with one pool that has all nodes.
func unified(services ...string) *v1.Topology {
	return &v1.Topology{Name: "unified", Pools: []*v1.Pool{{Name: "all", Services: services, Size: &v1.Pool_All{All: true}}}}
}

func withFloor(t *v1.Topology, service string, n uint32) *v1.Topology {
	t.Services = append(t.Services, &v1.Service{Name: service, Floor: new(n)})
	return t
}

func (b *testMachine) topology(t *v1.Topology) {
	b.t.Helper()
	b.mustDo(&storev1.ApplyTopology{Topology: t, Source: []byte("name: " + t.GetName()), AllowStop: true, AllowShortage: true})
}

// wave returns a command with the given moves, based on the current state.
func (b *testMachine) wave(moves ...*v1.Move) *storev1.MoveAssignments {
	s := b.m.State()
	c := &storev1.MoveAssignments{TopologyRevision: s.Topology().GetRevision()}
	for _, m := range moves {
		i := slices.IndexFunc(c.Nodes, func(p *storev1.NodeMoves) bool { return p.GetBasis().GetNode() == m.GetNode() })
		if i < 0 {
			n := s.Node(m.GetNode())
			c.Nodes = append(c.Nodes, &storev1.NodeMoves{Basis: &storev1.NodeBasis{Node: m.GetNode(), Generation: n.GetGeneration(), State: n.GetState()}})
			i = len(c.Nodes) - 1
		}
		c.Nodes[i].Moves = append(c.Nodes[i].Moves, m)
	}
	return c
}

func start(node, service string) *v1.Move {
	return &v1.Move{Node: node, Service: service, Pool: "all", Action: v1.Action_ACTION_START, Reason: reasons.Quote("its slot")}
}

func drain(node, service string) *v1.Move {
	return &v1.Move{Node: node, Service: service, Action: v1.Action_ACTION_DRAIN, Reason: reasons.Quote("another node serves it")}
}

func undrain(node, service string) *v1.Move {
	return &v1.Move{Node: node, Service: service, Action: v1.Action_ACTION_UNDRAIN}
}

func stop(node, service string) *v1.Move {
	return &v1.Move{Node: node, Service: service, Action: v1.Action_ACTION_STOP, Reason: reasons.Quote("its drain ended")}
}

// reports returns a report from an agent that holds the node's newest set.
func (b *testMachine) reports(id string, state v1.ServiceState, services ...string) *storev1.ReportNode {
	n := b.m.State().Node(id)
	c := &storev1.ReportNode{Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration()}
	for _, s := range services {
		c.Reports = append(c.Reports, &v1.ServiceReport{Service: s, State: state})
	}
	return c
}

// serve starts services on a node and reports them as serving.
func (b *testMachine) serve(id string, services ...string) {
	b.t.Helper()
	var moves []*v1.Move
	for _, s := range services {
		moves = append(moves, start(id, s))
	}
	b.mustDo(b.wave(moves...))
	b.mustDo(b.reports(id, v1.ServiceState_SERVICE_STATE_SERVING, services...))
}

func (b *testMachine) state(id string, state v1.NodeState) *storev1.SetNodeStates {
	return &storev1.SetNodeStates{Changes: []*storev1.NodeStateChange{{Id: id, Instance: b.m.State().Node(id).GetInstance(), State: state, Reason: reasons.Quote("no member heard it")}}}
}

// kinds returns the kinds of all events.
func (b *testMachine) kinds() []string {
	b.t.Helper()
	events, _, err := b.m.State().Events(0, 0)
	if err != nil {
		b.t.Fatal(err)
	}
	var kinds []string
	for _, e := range events {
		kinds = append(kinds, e.GetKind())
	}
	return kinds
}

func (b *testMachine) wantEvent(kind string, about func(*v1.Event) bool) *v1.Event {
	b.t.Helper()
	events, _, err := b.m.State().Events(0, 0)
	if err != nil {
		b.t.Fatal(err)
	}
	for _, e := range events {
		if e.GetKind() == kind && (about == nil || about(e)) {
			return e
		}
	}
	b.t.Fatalf("there is no such event %s among %v", kind, b.kinds())
	return nil
}

func report1(service string) *v1.ServiceReport {
	return &v1.ServiceReport{Service: service, State: v1.ServiceState_SERVICE_STATE_SERVING}
}
