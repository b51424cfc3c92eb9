package dns

import (
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/fsm"
	"roster/internal/zone"
	v1 "roster/proto/roster/v1"
)

func TestEachKindOfQuestionGetsItsAnswer(t *testing.T) {
	s := start(t, Config{}, newCluster(t, "10.0.0.1", "10.0.0.2").Machine, t.TempDir())
	with := func(change func(*miekg.Msg)) *miekg.Msg {
		query := question("imap.z.test.", miekg.TypeA)
		change(query)
		return query
	}
	for name, test := range map[string]struct {
		query          *miekg.Msg
		rcode, answers int
	}{
		"a service":        {question("imap.z.test.", miekg.TypeA), miekg.RcodeSuccess, 2},
		"another case":     {question("iMaP.Eu.Z.tEsT.", miekg.TypeA), miekg.RcodeSuccess, 2},
		"any type":         {question("imap.z.test.", miekg.TypeANY), miekg.RcodeSuccess, 2},
		"another type":     {question("imap.z.test.", miekg.TypeAAAA), miekg.RcodeSuccess, 0},
		"a region alone":   {question("eu.z.test.", miekg.TypeA), miekg.RcodeSuccess, 0},
		"SOA":              {question(origin, miekg.TypeSOA), miekg.RcodeSuccess, 1},
		"NS":               {question(origin, miekg.TypeNS), miekg.RcodeSuccess, 1},
		"no such service":  {question("jmap.z.test.", miekg.TypeA), miekg.RcodeNameError, 0},
		"below a name":     {question("x.imap.z.test.", miekg.TypeA), miekg.RcodeNameError, 0},
		"a dot in a label": {question(`imap\.z.test.`, miekg.TypeA), miekg.RcodeRefused, 0},
		"another zone":     {question("imap.zz.test.", miekg.TypeA), miekg.RcodeRefused, 0},
		"the root":         {question(".", miekg.TypeNS), miekg.RcodeRefused, 0},
		"another class":    {with(func(m *miekg.Msg) { m.Question[0].Qclass = miekg.ClassCHAOS }), miekg.RcodeRefused, 0},
		"NOTIFY":           {new(miekg.Msg).SetNotify(origin), miekg.RcodeNotImplemented, 0},
		"UPDATE":           {new(miekg.Msg).SetUpdate(origin), miekg.RcodeNotImplemented, 0},
		"EDNS":             {with(func(m *miekg.Msg) { m.SetEdns0(4096, true) }), miekg.RcodeSuccess, 2},
		"EDNS 1":           {with(func(m *miekg.Msg) { m.SetEdns0(4096, false).IsEdns0().SetVersion(1) }), miekg.RcodeBadVers, 0},
		"EDNS twice":       {with(func(m *miekg.Msg) { m.SetEdns0(512, false).SetEdns0(512, false) }), miekg.RcodeFormatError, 0},
	} {
		for _, network := range []string{"udp", "tcp"} {
			reply := s.ask(network, test.query)
			ours := test.rcode == miekg.RcodeSuccess || test.rcode == miekg.RcodeNameError
			if reply.Rcode != test.rcode || len(reply.Answer) != test.answers || reply.Authoritative != ours || reply.RecursionAvailable ||
				(len(reply.Ns) == 1) != (ours && test.answers == 0) || (reply.IsEdns0() == nil) != (test.query.IsEdns0() == nil) {
				t.Errorf("%s over %s:\n%v", name, network, reply)
			}
		}
	}
	first := func() string { return s.ask("udp", question("imap.z.test.", miekg.TypeA)).Answer[0].String() }
	if one, next := first(), first(); one == next {
		t.Errorf("each answer begins with %s", one)
	}
}

func TestALargeAnswerIsTruncatedOnlyOverUDP(t *testing.T) {
	l := newCluster(t)
	for i := range 120 {
		addNode(l, fmt.Sprint("10.0.0.", i+1), "eu")
	}
	s := start(t, Config{}, l.Machine, t.TempDir())
	for offered, most := range map[uint16]int{0: 512, 100: 512, 800: 800, 4096: udpSize} {
		query := question("IMAP.z.test.", miekg.TypeA)
		if offered > 0 {
			query.SetEdns0(offered, false)
		}
		reply := s.ask("udp", query)
		if reply.Compress = true; !reply.Truncated || len(reply.Answer) == 0 || reply.Len() > most {
			t.Errorf("with room for %d: %d bytes, %d records, truncated %t", offered, reply.Len(), len(reply.Answer), reply.Truncated)
		}
		if reply := s.ask("tcp", query); reply.Truncated || len(reply.Answer) != zone.MostAddresses {
			t.Errorf("over TCP: %d records, truncated %t", len(reply.Answer), reply.Truncated)
		}
	}
}

func TestAnswersFollowTheStateAndNeverGoBack(t *testing.T) {
	l, dir := newCluster(t, "10.0.0.1", "10.0.0.2"), t.TempDir()
	want := func(s running, rcode, answers int) {
		t.Helper()
		s.catchUp()
		if reply := s.ask("udp", question("imap.z.test.", miekg.TypeA)); reply.Rcode != rcode || len(reply.Answer) != answers {
			t.Fatalf("want %d addresses:\n%v", answers, reply)
		}
	}
	want(start(t, Config{}, fsm.New(), t.TempDir()), miekg.RcodeServerFailure, 0)
	behind := l.Follow()
	behind.CatchUp()
	s := start(t, Config{}, l.Machine, dir)
	l.SetState("node-10.0.0.1", v1.NodeState_NODE_STATE_DOWN)
	want(s, miekg.RcodeSuccess, 1)
	s.stop()

	s = start(t, Config{}, behind.Machine, dir) // a restart, with an older snapshot
	want(s, miekg.RcodeSuccess, 1)
	l.Apply(topology)
	behind.CatchUp()
	want(s, miekg.RcodeRefused, 0)
	s.stop()

	l.Apply(withZone)
	if err := os.WriteFile(storedFile(dir), []byte(`{"epoch": 9, "zone": {}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	want(start(t, Config{}, l.Machine, dir), miekg.RcodeSuccess, 1)
}

func TestIdleConnectionsBlockNoClient(t *testing.T) {
	s := start(t, Config{}, newCluster(t, "10.0.0.1").Machine, t.TempDir())
	var idle []net.Conn
	for range 600 {
		conn, err := net.Dial("tcp", s.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		idle = append(idle, conn)
	}
	if reply := s.ask("tcp", question("imap.z.test.", miekg.TypeA)); len(reply.Answer) != 1 {
		t.Error(reply)
	}
	_ = idle[0].SetReadDeadline(time.Now().Add(patience))
	if _, err := io.ReadAll(idle[0]); os.IsTimeout(err) {
		t.Error("the oldest connection stays open")
	}
}

// recorder is the UDP side of a query.
type recorder struct {
	miekg.ResponseWriter
	t       *testing.T
	replies int
}

func (r *recorder) RemoteAddr() net.Addr { return &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (r *recorder) TsigStatus() error    { return miekg.ErrSecret }
func (r *recorder) TsigTimersOnly(bool)  {}

func (r *recorder) WriteMsg(m *miekg.Msg) error {
	if packed, err := m.Pack(); err != nil || len(packed) > udpSize {
		r.t.Errorf("%d bytes: %v", len(packed), err)
	}
	r.replies++
	return nil
}

func FuzzEachMessageGetsOneReply(f *testing.F) {
	s := start(f, Config{AllowTransfer: []string{"127.0.0.1"}}, newCluster(f, "10.0.0.1").Machine, f.TempDir())
	for _, query := range []*miekg.Msg{
		question("imap.z.test.", miekg.TypeA).SetEdns0(600, true), new(miekg.Msg).SetIxfr(origin, 1, ".", "."),
		new(miekg.Msg).SetAxfr(origin).SetTsig("k.", miekg.HmacSHA256, fudge, 1), {},
	} {
		packed, err := query.Pack()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(packed)
	}
	f.Fuzz(func(t *testing.T, packed []byte) {
		query, w := new(miekg.Msg), &recorder{t: t}
		if query.Unpack(packed) != nil {
			return
		}
		if s.answer(w, query); w.replies != 1 {
			t.Errorf("%d replies", w.replies)
		}
	})
}
