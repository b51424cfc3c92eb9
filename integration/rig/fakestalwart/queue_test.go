package fakestalwart

import (
	"path/filepath"
	"testing"
	"time"
)

func TestAQueueThatIsStartedAgainWaitsForTheNextMessage(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.manage(1, "PATCH /api/queue/status/stop", "")
		s.send(1, "one")
		s.wantMail(0)
		s.manage(1, "PATCH /api/queue/status/start", "")
		time.Sleep(time.Hour)
		s.wantMail(0)
		s.manage(1, "PATCH /api/queue/messages", "")
		s.wantMail(1)
		s.send(1, "two")
		s.wantMail(2)
	})
}

func TestAnotherNodeDeliversWhatAStoppedQueueLeaves(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.start(2)
		time.Sleep(2 * time.Second) // each process looks at the queue soon after its start
		s.manage(1, "PATCH /api/queue/status/stop", "")
		s.send(1, "one")
		s.wantMail(0)
		time.Sleep(5 * time.Minute)
		s.wantMail(1)
	})
}

func TestARelayHostGetsMailUntilItAcceptsIt(t *testing.T) {
	const relay = `[queue.route.relay]
		type = "relay"
		address = "10.0.0.12"
		port = 25
	`
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1, relay)
		if _, err := s.Store.enqueue(message{From: "ann@example.test", To: []string{"ann@elsewhere.test"}, Data: []byte("Subject: x\r\n\r\n")}); err != nil {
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
		err = edit(other.Store, "objects", func(o *objects) {
			o.create("principal", object{"type": "domain", "name": "elsewhere.test"})
			o.create("principal", object{"type": "individual", "name": "ann", "secrets": []any{"pw"}, "emails": []any{"ann@elsewhere.test"}})
		})
		if err != nil {
			t.Fatal(err)
		}
		store := s.Store
		s.Store = other.Store
		s.start(2)
		s.Store = store
		time.Sleep(time.Hour)
		queued, _ := s.Store.Queued()
		messages, err := other.Store.Messages("2")
		if len(queued) != 0 || len(messages) != 1 || err != nil {
			t.Errorf("%d messages wait, %d arrived (%v)", len(queued), len(messages), err)
		}
	})
}
