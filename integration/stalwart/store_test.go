package stalwart

import (
	"fmt"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// setStoreFault begins or ends a fault for all nodes.
func (s *mailSite) setStoreFault(f fakestalwart.Fault, on bool) {
	var err error
	switch {
	case !s.servers.Real():
		var store *fakestalwart.Store
		if store, err = fakestalwart.OpenStore(s.servers.env()["FAKE_STORE"]); err == nil {
			err = store.SetFault(f, "", on)
		}
	case f == fakestalwart.DatabaseReadOnly:
		err = s.servers.stores.SetReadOnly(on)
	case f == fakestalwart.RedisFull:
		err = s.servers.stores.SetRedisFull(on)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

type partResult struct{ Name, Value, Detail string }

// partOf returns a part of the check of a node's IMAP.
func (s *mailSite) partOf(node, part string) partResult {
	var got struct {
		Health []struct {
			Service string
			Parts   []partResult
		}
	}
	if err := s.JSON(&got, "node", "get", node); err != nil {
		return partResult{Detail: err.Error()}
	}
	for _, h := range got.Health {
		for _, p := range h.Parts {
			if h.Service == "imap" && p.Name == part {
				return p
			}
		}
	}
	return partResult{}
}

// awaitPart waits until a part has a value on all nodes, and status is OK only if that is true.
func (s *mailSite) awaitPart(part, want string) {
	s.t.Helper()
	s.Until(bound, fmt.Sprintf("%s is %s", part, want), func(status *cluster.Status) error {
		if (status.State == "ok") != (want == "true") {
			return fmt.Errorf("the state is %s", status.State)
		}
		for node := range s.Hosts {
			if is := s.partOf(node, part); is.Value != want {
				return fmt.Errorf("%s has %v", node, is)
			}
		}
		return nil
	})
}

func TestStatusIsNotOKWhileAStoreTakesNoWrites(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	o := scenario{nodes: 2, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified"}
	s, _ := o.start(t)
	if s == nil {
		return
	}
	for part, fault := range map[string]fakestalwart.Fault{
		checkpart.StoreWrite: fakestalwart.DatabaseReadOnly, checkpart.MemoryWrite: fakestalwart.RedisFull,
	} {
		s.awaitPart(part, "true")
		began := time.Now()
		s.setStoreFault(fault, true)
		s.awaitPart(part, "false")
		t.Logf("%s: all nodes reported it after %v", fault, time.Since(began).Round(time.Second/10))
		s.proxy.Await("imap", s.like[0].GetId(), s.like[1].GetId()) // a fault that all share closes nothing
		s.setStoreFault(fault, false)
		s.awaitPart(part, "true")
	}
}
