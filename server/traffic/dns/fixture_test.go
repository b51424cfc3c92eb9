package dns

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/fsm"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	origin   = "z.test."
	topology = "name: t\npools: [{name: all, services: [imap], all: true}]\nservices: [{name: imap, floor: 0}]\n"
	withZone = topology + "dns: {zone: z.test, name_servers: [ns.test]}\n"
	secret   = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	patience = time.Minute
)

// newCluster returns a cluster with a zone, and a node in region eu for each host.
func newCluster(t testing.TB, hosts ...string) *fixture.Log {
	l := fixture.New(t)
	l.Apply(withZone)
	for _, host := range hosts {
		addNode(l, host, "eu")
	}
	return l
}

func addNode(l *fixture.Log, host, region string) {
	claims, id := fixture.Claims("imap"), "node-"+host
	// What an agent that observes reports is assigned without a move.
	claims.Region, claims.Mode, claims.Services[0].Endpoints[0].Host = region, v1.AgentMode_AGENT_MODE_OBSERVE, host
	l.RegisterAs(id, fixture.Instance(id), claims)
	l.Must(fsm.Command(&storev1.ReportNode{
		Id: id, Instance: fixture.Instance(id), ReportedGeneration: l.Machine.State().Node(id).GetGeneration(),
		Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
	}))
	l.Must(fsm.Command(&storev1.ActivateNode{Id: id}))
}

type running struct {
	*Server
	t    testing.TB
	stop func()
}

// start runs a server on loopback, and waits until it has the zone of the machine's state.
func start(t testing.TB, cfg Config, machine *fsm.Machine, dir string) running {
	t.Helper()
	cfg.Listen = "127.0.0.1:0"
	s, err := New(cfg, machine, dir, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		if err := s.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	r := running{s, t, func() { cancel(); done.Wait() }}
	t.Cleanup(r.stop)
	r.catchUp()
	return r
}

func (r running) catchUp() {
	r.t.Helper()
	for p := r.current.Load(); p.olderThan(r.machine.State()); p = r.current.Load() {
		select {
		case <-p.replaced:
		case <-time.After(patience):
			r.t.Fatal("the server does not follow the state")
		}
	}
}

func question(name string, kind uint16) *miekg.Msg { return new(miekg.Msg).SetQuestion(name, kind) }

func (r running) ask(network string, query *miekg.Msg) *miekg.Msg {
	r.t.Helper()
	reply, _, err := (&miekg.Client{Net: network, Timeout: patience}).Exchange(query, r.Address())
	if err != nil {
		r.t.Fatal(err)
	}
	return reply
}

// transferred returns the records of a transfer. secret is empty for one without a signature.
func (r running) transferred(query *miekg.Msg, name, secret string) (records []miekg.RR, err error) {
	transfer := &miekg.Transfer{DialTimeout: patience, ReadTimeout: patience}
	if secret != "" {
		transfer.TsigSecret = map[string]string{name: secret}
		query.SetTsig(name, miekg.HmacSHA256, fudge, time.Now().Unix())
	}
	parts, err := transfer.In(query, r.Address())
	if err != nil {
		return nil, err
	}
	for part := range parts {
		records, err = append(records, part.RR...), part.Error
	}
	return records, err
}

func keyFile(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte("key \"Roster\" {\n\talgorithm hmac-sha256;\n\tsecret \""+secret+"\";\n};\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
