package mailcert

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/health/probe"
	"roster/integration/rig/testcert"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	valid    = v1.Validity_VALIDITY_VALID
	endsSoon = v1.Validity_VALIDITY_ENDS_SOON
	unusable = v1.Validity_VALIDITY_UNUSABLE
	expired  = v1.Validity_VALIDITY_EXPIRED
	day      = 24 * time.Hour
)

func at(port uint32) *v1.Endpoint { return &v1.Endpoint{Host: "127.0.0.1", Port: port} }

// serve tells a watch about a probe, unless the pair is zero.
func serve(w *Watch, port uint32, p testcert.Pair) {
	if p.Leaf != nil {
		all, _ := parseChain(p.Certificate)
		w.Saw(probe.Handshake{Address: address(at(port)), Chain: all})
	}
}

// reports returns what a new agent with a folder says about the ports 143 and 993, and a `certificate_file`.
func reports(t *testing.T, dir string, at143, at993, onDisk testcert.Pair) (all []*v1.MailCertificate) {
	d := Daemon{Config: &filev1.DaemonConfig{CertificateName: "mail.test"}, Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}}
	d.Config.CertificateFile, d.Config.KeyFile = onDisk.Write(dir)
	w := New(Config{Endpoints: []*v1.Endpoint{at(143), at(993)}, Daemon: d, ProbedWithin: time.Hour, Report: func(is []*v1.MailCertificate) { all = is }})
	serve(w, 143, at143)
	serve(w, 993, at993)
	w.Once(t.Context())
	w.saveTrust()
	return all
}

func codes(c *v1.MailCertificate) []string {
	return slice.Map(reasons.OfCertificate(c, "n", "d"), (*v1.Reason).GetCode)
}

func TestTheServedCertificateIsComparedWithItsFile(t *testing.T) {
	old, soon, good, renewed := testcert.New(-day), testcert.New(6*day-time.Hour), testcert.New(6*day+time.Hour), testcert.New(60*day)
	wrongKey := testcert.Pair{Certificate: renewed.Certificate, Key: good.Key}
	windows := testcert.Pair{Certificate: "\ufeff" + strings.ReplaceAll(good.Certificate, "\n", "\r\n"), Key: good.Key}
	const ends, newer, broken = reasons.MailCertificate, reasons.MailCertificateOld, reasons.MailCertificateFile
	for name, c := range map[string]struct {
		served, file testcert.Pair
		want         v1.Validity
		says         []string
	}{
		"valid":                  {good, good, valid, nil},
		"saved on Windows":       {good, windows, valid, nil},
		"key with a password":    {good, testcert.Pair{Certificate: good.Certificate, Key: "-----BEGIN ENCRYPTED PRIVATE KEY-----"}, valid, nil},
		"last sixth":             {soon, soon, endsSoon, []string{ends}},
		"expired":                {old, old, expired, []string{ends}},
		"renewed":                {good, renewed, valid, []string{newer}},
		"renewed too late":       {old, renewed, expired, []string{ends, newer}},
		"wrong key":              {good, wrongKey, valid, []string{broken}},
		"another name":           {good, testcert.New(60*day, "other.test"), valid, []string{broken}},
		"another type of key":    {good, testcert.Pair{}.Issue(x509.RSA, 60*day), valid, []string{newer}},
		"empty file":             {good, testcert.Pair{}, valid, []string{broken}},
		"expired file":           {good, old, valid, []string{broken}},
		"made by Stalwart":       {testcert.New(9000*day, selfMade), old, unusable, []string{ends, broken}},
		"spare":                  {testcert.Pair{}, good, valid, nil},
		"expired spare":          {testcert.Pair{}, old, expired, []string{ends}},
		"spare with a wrong key": {testcert.Pair{}, wrongKey, unusable, []string{broken}},
	} {
		got := reports(t, t.TempDir(), c.served, c.served, c.file)
		if len(got) != 1 || len(got[0].GetPorts()) != 2 || got[0].GetValidity() != c.want || !slices.Equal(codes(got[0]), c.says) {
			t.Errorf("%s: %v", name, got)
		} else if got[0].GetFileIsNewer() != slices.Contains(c.says, newer) {
			t.Errorf("%s: file_is_newer is wrong: %v", name, got)
		}
	}
}

func TestAMissingFileIsAFaultUnlessAContainerMayHaveIt(t *testing.T) {
	for _, elsewhere := range []bool{false, true} {
		if f := parse(read(Files{Certificate: t.TempDir() + "/gone.pem", Elsewhere: elsewhere}), false); (f.fault == "") != elsewhere {
			t.Errorf("%+v", f)
		}
	}
}

func TestAPortWithOtherNamesHasAnotherFile(t *testing.T) {
	got := reports(t, t.TempDir(), testcert.New(testcert.Month), testcert.New(testcert.Month, "other.test"), testcert.New(60*day))
	if len(got) != 2 || !got[0].GetFileIsNewer() || got[1].GetFile() != "" {
		t.Error(got)
	}
}

func TestOnlyPortsForClientsCountForAService(t *testing.T) {
	for _, c := range []struct {
		service string
		port    uint32
		refused bool
	}{{"smtp-inbound", 25, false}, {"smtp-inbound", 10025, false}, {"smtp-outbound", 25, false}, {"smtp-inbound", 587, true}, {"imap", 1143, true}} {
		claim := &v1.ServiceClaim{Name: c.service, Endpoints: []*v1.Endpoint{{Port: c.port, Tls: v1.Tls_TLS_STARTTLS}}}
		if got := OfService(claim, []*v1.MailCertificate{{Ports: []uint32{c.port}, Validity: expired}}); got.Refused() != c.refused {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

// server counts its reloads, and ignores them.
type server struct {
	daemon.Driver
	Files
	sync.Mutex
	reloads int
	forbid  error
	last    *v1.MailCertificate
}

func (s *server) CertificateFiles(context.Context) (certificate, key string, err error) {
	return s.Certificate, s.Key, nil
}

func (s *server) ReloadCertificate(context.Context) error {
	s.locked(func() { s.reloads++ })
	return nil
}

func (s *server) locked(do func()) {
	s.Lock()
	defer s.Unlock()
	do()
}

func TestAReloadNeedsAValidPairAndIsConfirmedByAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, served, renewed, s := t.TempDir(), testcert.New(testcert.Month), testcert.New(60*day), &server{}
		s.Certificate, s.Key = served.Write(dir)
		w := New(Config{
			Endpoints: []*v1.Endpoint{at(993)}, Daemon: Daemon{Driver: s, Reloader: s, Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}}, Reloads: true, ProbedWithin: 20 * time.Second,
			MayReload: func() (err error) { s.locked(func() { err = s.forbid }); return err },
			Report:    func(all []*v1.MailCertificate) { s.locked(func() { s.last = all[0] }) },
		})
		go w.Run(t.Context())
		step := func(name string, file testcert.Pair, reloads int, fails bool) {
			file.Write(dir)
			for range 12 {
				serve(w, 993, served)
				time.Sleep(5 * time.Second)
			}
			s.locked(func() {
				if s.reloads != reloads || (s.last.GetReloadError() != "") != fails {
					t.Errorf("%s: %d reloads, and %v", name, s.reloads, s.last)
				}
			})
		}
		step("wrong key", testcert.Pair{Certificate: renewed.Certificate, Key: served.Key}, 0, false)
		step("expired file", testcert.New(-day), 0, false)
		s.locked(func() { s.forbid = errors.New("frozen") })
		step("forbidden", renewed, 0, true)
		s.locked(func() { s.forbid = nil })
		step("no effect", renewed, 1, true)
		served = renewed
		step("confirmed", renewed, 1, false)
		served.Leaf = nil
		step("started without a key", testcert.Pair{Certificate: renewed.Certificate}, 1, false)
		step("repaired", renewed, 2, false)
	})
}
