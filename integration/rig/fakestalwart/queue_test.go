package fakestalwart

import (
	"path/filepath"
	"testing"
	"time"
)

func TestARelayHostGetsMailUntilItAcceptsIt(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.create("x:MtaRoute", object{"@type": "Relay", "host": address(2), "port": 25})
		s.start(1)
		if _, err := s.Store.enqueue(message{From: "ann@example.test", To: []string{"ann@elsewhere.test"}, Data: []byte("From: ann@example.test\r\nSubject: x\r\n\r\n")}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if queued, _ := s.Store.Queued(); len(queued) != 1 {
			t.Fatalf("%d messages wait for a relay host that does not run", len(queued))
		}
		other, err := NewCluster(filepath.Join(s.dir, "elsewhere"))
		if err != nil {
			t.Fatal(err)
		}
		must(t, other.Store.AddUsers("elsewhere.test", "pw", "ann"))
		store := s.Store
		s.Store = other.Store
		s.start(2)
		s.Store = store
		time.Sleep(time.Hour)
		queued, _ := s.Store.Queued()
		messages, err := other.Store.Messages("1")
		if len(queued) != 0 || len(messages) != 1 || err != nil {
			t.Errorf("%d messages wait, %d arrived (%v)", len(queued), len(messages), err)
		}
	})
}
