package mailcert

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/integration/rig/testcert"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// trustedRoot returns the only authority that this host trusts.
func trustedRoot(t *testing.T) testcert.Pair {
	root := testcert.Pair{}.Authority("root", 900*day)
	file, _ := root.Write(t.TempDir())
	t.Setenv("SSL_CERT_FILE", file)
	return root
}

// The agent restarts before each step.
func TestAChainCountsOnlyIfTheOneBeforeItVerified(t *testing.T) {
	root := trustedRoot(t)
	public, private := root.Authority("public", 800*day), testcert.Pair{}.Authority("private", 800*day)
	first, next := public.Issue(x509.ECDSA, 30*day), public.Issue(x509.ECDSA, 60*day)
	own, nextOwn := private.Issue(x509.ECDSA, 30*day), private.Issue(x509.ECDSA, 60*day)
	late, cut, stopped := root.Authority("expired", -day).Issue(x509.ECDSA, 60*day), next.Alone(), testcert.Pair{}
	const refused, newer, broken = reasons.MailCertificate, reasons.MailCertificateOld, reasons.MailCertificateFile
	type step struct{ served, file testcert.Pair }
	fine := step{first, first}
	for name, c := range map[string]struct {
		steps []step
		want  v1.Validity
		says  []string
	}{
		"renewed":                   {[]step{fine, {first, next}}, valid, []string{newer}},
		"no intermediate":           {[]step{fine, {first, cut}}, valid, []string{broken}},
		"so at the first start":     {[]step{{first, cut}}, valid, []string{broken}},
		"intermediate removed":      {[]step{fine, {first, first.Alone()}}, valid, []string{broken}},
		"expired intermediate":      {[]step{fine, {first, late}}, valid, []string{broken}},
		"self-signed":               {[]step{fine, {first, testcert.New(60 * day)}}, valid, []string{broken}},
		"the operator reloads":      {[]step{fine, {cut, cut}, {cut, cut}}, unusable, []string{refused}},
		"and repairs the file":      {[]step{fine, {cut, cut}, {cut, next}}, unusable, []string{refused, newer}},
		"and reloads again":         {[]step{fine, {cut, cut}, {next, next}}, valid, nil},
		"a spare":                   {[]step{{stopped, first}, {stopped, cut}}, unusable, []string{broken}},
		"the spare starts":          {[]step{{stopped, first}, {cut, cut}}, unusable, []string{refused}},
		"never verified":            {[]step{{cut, cut}}, valid, nil},
		"a private authority":       {[]step{{own, own}, {own, nextOwn}}, valid, []string{newer}},
		"from private to public":    {[]step{{own, own}, {own, next}, {own, next}}, valid, []string{newer}},
		"the daemon adds the chain": {[]step{{first, first.Alone()}, {first, cut}}, valid, []string{newer}},
	} {
		dir := t.TempDir()
		var got []*v1.MailCertificate
		for _, s := range c.steps {
			got = reports(t, dir, s.served, s.served, s.file)
		}
		if len(got) != 1 || got[0].GetValidity() != c.want || !slices.Equal(codes(got[0]), c.says) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestARenewalMustKeepANameThatClientsAccept(t *testing.T) {
	public := trustedRoot(t).Authority("public", 800*day)
	first := public.Issue(x509.ECDSA, 30*day, "mail.example.org", "old.example.org")
	for name, isLoaded := range map[string]bool{"mail.example.org": true, "*.example.org": true, "www.example.org": false} {
		got := reports(t, t.TempDir(), first, first, public.Issue(x509.ECDSA, 60*day, name))
		if len(got) != 1 || got[0].GetFileIsNewer() != isLoaded {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// The agent restarts before each step.
func TestACertificateForAnotherNameCountsOnceItWasValid(t *testing.T) {
	d := &twoNames{dir: t.TempDir(), loaded: map[string]testcert.Pair{"": testcert.New(30 * day)}}
	d.loaded[""].Write(d.dir)
	claim := &v1.ServiceClaim{Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: 993, Tls: v1.Tls_TLS_IMPLICIT}}}
	for i, step := range []struct {
		left   time.Duration
		want   v1.Validity
		listed int
	}{{-day, valid, 2}, {30 * day, valid, 1}, {-day, expired, 2}} {
		d.loaded["other.test"] = testcert.New(step.left, "other.test")
		d.loaded["other.test"].Write(d.dir + "/other.test")
		var got []*v1.MailCertificate
		w := New(Config{
			Endpoints: claim.GetEndpoints(), Chain: d.chain, ProbedWithin: time.Hour, Report: func(is []*v1.MailCertificate) { got = is },
			Daemon: Daemon{Source: d, Runner: command.Runner{Spec: daemon.Spec{Dir: d.dir}}},
		})
		d.probe(w)
		w.Once(t.Context())
		w.saveTrust()
		if OfService(claim, got) != step.want || len(got) != step.listed {
			t.Errorf("step %d: %v", i, got)
		}
	}
}
