package mailcert

import (
	"context"
	"crypto/x509"
	"maps"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/integration/rig/testcert"
	v1 "roster/proto/roster/v1"
)

// twoNames is a daemon with a default certificate, and one for other.test.
type twoNames struct {
	sync.Mutex
	dir                 string
	onDisk, loaded      map[string]testcert.Pair
	reloads, handshakes int
	// silent means that extra handshakes fail.
	silent bool
}

func (d *twoNames) Certificates(context.Context, *v1.Endpoint) ([]Files, error) {
	return []Files{
		{Certificate: d.dir + "/certificate.pem", Key: d.dir + "/key.pem"},
		{Certificate: d.dir + "/other.test/certificate.pem", Key: d.dir + "/other.test/key.pem", Names: []string{"other.test"}},
	}, nil
}

func (d *twoNames) ReloadCertificate(context.Context) error {
	d.Lock()
	defer d.Unlock()
	d.loaded = maps.Clone(d.onDisk)
	d.reloads++
	return nil
}

// probe shows the default certificate to a watch.
func (d *twoNames) probe(w *Watch) {
	d.Lock()
	defer d.Unlock()
	serve(w, 993, d.loaded[""])
}

func (d *twoNames) chain(_ context.Context, _ *v1.Endpoint, name string, _ x509.PublicKeyAlgorithm) []*x509.Certificate {
	d.Lock()
	defer d.Unlock()
	d.handshakes++
	if d.silent {
		return nil
	}
	all, _ := parseChain(d.loaded[name].Certificate)
	return all
}

func TestAReloadNeedsAllFilesAndExtraHandshakesAreRare(t *testing.T) {
	type files = map[string]testcert.Pair
	synctest.Test(t, func(t *testing.T) {
		public := trustedRoot(t).Authority("public", 800*day)
		usual := func() testcert.Pair { return public.Issue(x509.ECDSA, 30*day) }
		other := func(left time.Duration) testcert.Pair { return public.Issue(x509.ECDSA, left, "other.test") }
		first := files{"": usual(), "other.test": other(-day)}
		d := &twoNames{dir: t.TempDir(), loaded: first, onDisk: files{}}
		w := New(Config{
			Endpoints: []*v1.Endpoint{at(993)}, Chain: d.chain, ProbedWithin: 20 * time.Second, Report: func([]*v1.MailCertificate) {},
			Daemon:  Daemon{Source: d, Reloader: d, Runner: command.Runner{Spec: daemon.Spec{Dir: d.dir}}},
			Reloads: true, MayReload: func() error { return nil },
		})
		start := sync.OnceFunc(func() { go w.Run(t.Context()) })
		for _, step := range []struct {
			name                    string
			files                   files
			silent                  bool
			reloads, mostHandshakes int
		}{
			{"start", first, false, 0, 1},
			{"nothing changes", nil, false, 0, 0},
			{"an expired one that is served holds no renewal", files{"": usual()}, false, 1, 0},
			{"only the other is renewed", files{"other.test": other(30 * day)}, false, 1, 2},
			{"the other has no chain", files{"": usual(), "other.test": other(30 * day).Alone()}, false, 0, 10},
			{"the other is repaired", files{"other.test": other(30 * day)}, false, 1, 3},
			{"no handshake shows the other", files{"other.test": other(40 * day)}, true, 1, 5},
			{"and it has expired", files{"": usual(), "other.test": other(-day)}, true, 0, 2},
		} {
			d.Lock()
			d.reloads, d.handshakes, d.silent = 0, 0, step.silent
			for name, p := range step.files {
				d.onDisk[name] = p
				p.Write(filepath.Join(d.dir, name))
			}
			d.Unlock()
			start()
			for range 120 {
				d.probe(w)
				time.Sleep(5 * time.Second)
			}
			synctest.Wait()
			if d.reloads != step.reloads || d.handshakes > step.mostHandshakes {
				t.Errorf("%s: %d reloads and %d extra handshakes in ten minutes", step.name, d.reloads, d.handshakes)
			}
		}
	})
}
