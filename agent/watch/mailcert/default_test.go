package mailcert

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/integration/rig/testcert"
	v1 "roster/proto/roster/v1"
)

// endsSessions is a daemon whose reload would end its sessions.
type endsSessions struct{}

func (endsSessions) ReloadCuts(context.Context) (string, error) { return "change a setting", nil }

func TestADefaultReloadThatCouldDoHarmIsLeftOutAndNamedOnlyAfterARenewal(t *testing.T) {
	for name, c := range map[string]struct {
		guard    ReloadGuard
		hidesKey bool
		expired  bool
		reloads  int
	}{
		"no obstacle":                            {reloads: 1},
		"it ends sessions":                       {guard: endsSessions{}},
		"an unreadable key":                      {hidesKey: true},
		"it ends sessions, and new clients fail": {guard: endsSessions{}, expired: true, reloads: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, served, s := t.TempDir(), testcert.New(testcert.Month), &server{}
			if c.expired {
				served = testcert.New(-time.Hour)
			}
			s.Certificate, s.Key = served.Write(dir)
			if c.hidesKey {
				s.Key = t.TempDir() // even root cannot read a folder
			}
			w := New(Config{
				Endpoints: []*v1.Endpoint{at(993)}, Reloads: true, ByDefault: true, ProbedWithin: 20 * time.Second,
				Daemon:    Daemon{Driver: s, Reloader: s, Guard: c.guard, Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}},
				MayReload: func() error { return nil },
				Report:    func(all []*v1.MailCertificate) { s.locked(func() { s.last = all[0] }) },
			})
			go w.Run(t.Context())
			after := func(reloads int, explains bool) {
				for range 12 {
					serve(w, 993, served)
					time.Sleep(5 * time.Second)
				}
				s.locked(func() {
					if s.reloads != reloads || (s.last.GetReloadError() != "") != explains || s.last.GetFileError() != "" {
						t.Errorf("%s: %d reloads, and %v", name, s.reloads, s.last)
					}
				})
			}
			after(0, false)
			testcert.New(60 * day).Write(dir)
			after(c.reloads, true) // this server ignores a reload
		})
	}
}
