package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/jsonfile"
	"roster/agent/link/setfile"
)

// block puts a folder where a file should be written. As on a full disk, every write
// fails until the returned function is called.
func block(t *testing.T, path string) (free func()) {
	t.Helper()
	_ = os.Remove(path)
	if err := os.MkdirAll(filepath.Join(path, "full"), 0o755); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
}

func TestASetThatCouldNotBeWrittenIsWrittenLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7))
		r.start()
		r.waitFor("the first set", func() bool { _, generation := r.agent.Held(); return generation == 7 })
		path := filepath.Join(r.cfg.Dir, setfile.Name)
		free := block(t, path)
		m.sendSet(set(8, "imap", serving))
		r.waitFor("imap serves all the same", r.hasState("imap", isServing))
		free()
		advance(10 * time.Second)
		if kept, err := setfile.Read(path); err != nil || kept.Set.GetGeneration() != 8 {
			t.Errorf("on disk: %v, %v", kept.Set, err)
		}
	})
}

func TestTheBeginOfADrainThatCouldNotBeWrittenIsWrittenLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		path := filepath.Join(r.cfg.Dir, "daemons", "imap", "drains")
		free := block(t, path)
		m.sendSet(set(8, "imap", draining))
		r.waitFor("imap drains", r.hasState("imap", isDraining))
		free()
		advance(2 * decide.CountEvery)
		if d := jsonfile.ReadMap[struct{ Began time.Time }](path, r.cfg.Logger); len(d.Values) != 1 {
			t.Errorf("on disk: %v", d.Values)
		}
	})
}

// partialDriver makes a change, but fails to write its record a few times.
type partialDriver struct {
	daemon.Driver
	fails int
}

func (f *partialDriver) Set(ctx context.Context, want daemon.Set) error {
	if err := f.Driver.Set(ctx, want); err != nil || f.fails == 0 {
		return err
	}
	f.fails--
	return errors.New("no space left on device")
}

func TestADriverIsAskedAgainUntilAllOfAChangeIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		d := &partialDriver{r.cfg.Drivers["imap"], 3}
		r.cfg.Drivers["imap"] = d
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		advance(time.Minute)
		r.stop()
		if d.fails != 0 {
			t.Errorf("%d more tries would have been needed", d.fails)
		}
	})
}
