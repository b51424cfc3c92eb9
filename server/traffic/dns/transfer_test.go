package dns

import (
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/fsm"
	"roster/integration/rig/require"
	"roster/internal/zone"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func axfr() *miekg.Msg { return new(miekg.Msg).SetAxfr(origin) }

func TestWhoMayTransferTheZone(t *testing.T) {
	l, key := newCluster(t, "10.0.0.1"), keyFile(t)
	here, elsewhere := []string{"192.0.2.1", "127.0.0.0/8"}, []string{"192.0.2.0/24"}
	for name, test := range map[string]struct {
		cfg          Config
		name, secret string
		allowed      bool
	}{
		"by default":                {},
		"signed, without a key":     {Config{}, "roster.", secret, false},
		"a listed address":          {Config{AllowTransfer: here}, "", "", true},
		"another address":           {Config{AllowTransfer: elsewhere}, "", "", false},
		"the key":                   {Config{KeyFile: key}, "roster.", secret, true},
		"no signature":              {Config{KeyFile: key}, "", "", false},
		"another secret":            {Config{KeyFile: key}, "roster.", "AAAA" + secret[4:], false},
		"another name":              {Config{KeyFile: key}, "other.", secret, false},
		"key and address":           {Config{KeyFile: key, AllowTransfer: here}, "roster.", secret, true},
		"the key from elsewhere":    {Config{KeyFile: key, AllowTransfer: elsewhere}, "roster.", secret, false},
		"the address without a key": {Config{KeyFile: key, AllowTransfer: here}, "", "", false},
	} {
		s := start(t, test.cfg, l.Machine, t.TempDir())
		for _, query := range []*miekg.Msg{axfr(), new(miekg.Msg).SetIxfr(origin, s.current.Load().Zone.Serial-1, ".", ".")} {
			if records, err := s.transferred(query, test.name, test.secret); (err == nil) != test.allowed || (len(records) == 5) != test.allowed {
				t.Errorf("%s: %v, %v", name, records, err)
			}
		}
	}
}

func TestAMemberThatLagsSendsNoOlderZone(t *testing.T) {
	s := start(t, Config{AllowTransfer: []string{"127.0.0.1"}}, newCluster(t, "10.0.0.1").Machine, t.TempDir())
	serial := s.current.Load().Zone.Serial
	for theirs, records := range map[uint32]int{serial: 1, serial + 1: 1, serial + 1<<31 - 1: 1, serial - 1: 5, serial - (1<<31 - 1): 5} {
		query := new(miekg.Msg).SetIxfr(origin, theirs, ".", ".")
		if tcp, udp := s.ask("tcp", query), s.ask("udp", query); len(tcp.Answer) != records || len(udp.Answer) != 1 {
			t.Errorf("ours is %d, theirs %d:\n%v\n%v", serial, theirs, tcp, udp)
		}
	}
}

func TestASecondaryIsToldUntilItAnswers(t *testing.T) {
	secondary, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer secondary.Close()
	l := newCluster(t, "10.0.0.1")
	start(t, Config{KeyFile: keyFile(t), Notify: []string{secondary.LocalAddr().String()}}, l.Machine, t.TempDir())
	told := func() uint32 {
		t.Helper()
		packed, m := make([]byte, udpSize), new(miekg.Msg)
		_ = secondary.SetReadDeadline(time.Now().Add(patience))
		n, _, err := secondary.ReadFrom(packed)
		for err == nil && m.Unpack(packed[:n]) == nil && m.Opcode == miekg.OpcodeQuery { // for its serial
			n, _, err = secondary.ReadFrom(packed)
		}
		if err != nil || m.Unpack(packed[:n]) != nil || m.Opcode != miekg.OpcodeNotify || miekg.TsigVerify(packed[:n], secret, "", false) != nil {
			t.Fatalf("%v: %v", err, m)
		}
		return m.Answer[0].(*miekg.SOA).Serial
	}
	before := told()
	if again := told(); again != before {
		t.Errorf("told %d, then %d", before, again)
	}

	// After a restore, the first serial that it hears of has the agents' reports.
	l.Must(fsm.Command(&storev1.RaiseEpoch{Epoch: 2}))
	restored := uint32(l.Machine.State().ZoneVersion())
	time.AfterFunc(2*notifyWait, func() { l.SetState("node-10.0.0.1", v1.NodeState_NODE_STATE_DOWN) })
	serial := told()
	for serial == before {
		serial = told()
	}
	if serial == restored {
		t.Error("it was told of the snapshot's zone")
	}
}

func TestAnswersAndTransfersOf5000Nodes(t *testing.T) {
	require.Real(t)
	require.NameServers(t)
	const nodes, regions = 5000, 50
	l, ready := newCluster(t), map[string][]string{}
	for i := range nodes {
		host, name := fmt.Sprintf("10.%d.0.%d", i%regions, 1+i/regions), fmt.Sprint("r", i%regions)
		addNode(l, host, name)
		if i%7 == 0 {
			l.SetState("node-"+host, v1.NodeState_NODE_STATE_DOWN)
			continue
		}
		ready["imap."+name+"."+origin] = append(ready["imap."+name+"."+origin], host)
		ready["imap."+origin] = append(ready["imap."+origin], host)
	}
	began := time.Now()
	s := start(t, Config{KeyFile: keyFile(t)}, l.Machine, t.TempDir())
	prepared := time.Since(began)
	records, err := s.transferred(axfr(), "roster.", secret)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("prepared in %v; %d records transferred in %v", prepared, len(records), time.Since(began)-prepared)
	addresses := func(name string, records []miekg.RR) (all []string) {
		for _, r := range records {
			if r.Header().Name == name {
				all = append(all, miekg.Field(r, 1))
			}
		}
		slices.Sort(all)
		return slices.Compact(all)
	}
	for name, want := range ready {
		answered := addresses(name, s.ask("tcp", question(name, miekg.TypeA)).Answer)
		if len(answered) != min(len(want), zone.MostAddresses) || !slices.Equal(answered, addresses(name, records)) ||
			slices.ContainsFunc(answered, func(ip string) bool { return !slices.Contains(want, ip) }) {
			t.Errorf("%s has %v, and in the transfer %v", name, answered, addresses(name, records))
		}
	}

	var lines []string
	for _, r := range records[:len(records)-1] {
		lines = append(lines, strings.ReplaceAll(r.String(), "\t", " "))
	}
	text := strings.Join(lines, "\n") + "\n"
	if !strings.HasSuffix(string(s.current.Load().Zone.Text()), text) {
		t.Error("the rendered zone differs from the transferred one")
	}
	check := exec.Command("named-checkzone", "-i", "local", "-k", "fail", origin) // it looks up no name
	check.Stdin = strings.NewReader(text)
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestFixedRecordsAreAnsweredAndTransferred(t *testing.T) {
	l, dir := newCluster(t, "10.0.0.1"), t.TempDir()
	text := topology + `dns:
  zone: z.test
  name_servers: [ns.test]
  records:
    - {name: _ACME-challenge.imap, type: CNAME, value: acme.test}
    - {name: imap, type: TXT, value: 'a "b"; \c'}
    - {name: "@", type: CAA, value: '0 issue "ca.test; a=(b)"'}
`
	for i := range 97 { // the longest records
		text += fmt.Sprintf("    - {name: %s%053dn, type: TXT, value: %s}\n", strings.Repeat(strings.Repeat("n", 63)+".", 3), i, strings.Repeat("v", 255))
	}
	l.Apply(text)
	for _, machine := range []*fsm.Machine{l.Machine, fsm.New()} { // the second one has only the stored zone
		s := start(t, Config{KeyFile: keyFile(t)}, machine, dir)
		for query, want := range map[*miekg.Msg]string{
			question("_acme-challenge.imap."+origin, miekg.TypeTXT): "CNAME\tacme.test.",
			question("imap."+origin, miekg.TypeTXT):                 `"a \"b\"; \\c"`,
			question("imap."+origin, miekg.TypeA):                   "10.0.0.1",
			question(origin, miekg.TypeCAA):                         `0 issue "ca.test; a=(b)"`,
		} {
			if have := s.ask("udp", query).Answer; len(have) != 1 || !strings.HasSuffix(have[0].String(), want) {
				t.Errorf("%v: %v", query.Question, have)
			}
		}
		if records, err := s.transferred(axfr(), "roster.", secret); err != nil || len(records) != 105 {
			t.Errorf("%d records: %v", len(records), err)
		}
		s.stop()
	}
}
