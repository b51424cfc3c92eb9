package session

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestASecondLiveAgentIsNotedOnceAMinute(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.agent("n", "imap").set()
		d.agent("m", "imap").set()
		ask := func(node string) {
			other := hello(node, "imap")
			other.Instance = "another"
			d.open(d.hub, other).failsWith(codes.AlreadyExists, "NODE_IN_USE")
		}
		noted := func() (n int) {
			for _, c := range d.Commands() {
				if note := c.GetNoteAgent(); note != nil {
					n++
					if note.GetInstance() != "another" || reasons.Key(note.GetReason()) != reasons.Key(reasons.New(reasons.NodeInUse, "node", note.GetId())) {
						t.Errorf("noted: %v", note)
					}
				}
			}
			return n
		}
		insist := func(node string) {
			for range 10 {
				ask(node)
				time.Sleep(time.Second)
			}
		}
		ask("n")
		if n := noted(); n != 0 {
			t.Errorf("noted %d times at once, though it may be a restart", n)
		}
		insist("n")
		if n := noted(); n != 1 {
			t.Errorf("noted %d times in twenty seconds", n)
		}
		insist("m")
		if n := noted(); n != 2 {
			t.Errorf("another node's is noted: %d times in all, want 2", n)
		}
		time.Sleep(time.Minute)
		insist("n")
		if n := noted(); n != 3 {
			t.Errorf("noted %d times in all after another minute, want 3", n)
		}
	})
}

// The old session ends a moment after the new process connects.
func TestARestartedAgentIsLetInWithoutARefusal(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.agent("n", "imap").set()
		again := hello("n", "imap")
		again.Process = "second"
		go func() {
			time.Sleep(endsWithin / 2)
			d.SetState("n", v1.NodeState_NODE_STATE_SUSPECT)
		}()
		a := d.open(d.hub, again)
		a.welcomed()
		if n := d.Machine.State().Node("n"); n.GetProcess() != "second" || n.GetState() != v1.NodeState_NODE_STATE_UP {
			t.Errorf("the record is %v", n)
		}
	})
}

func TestAnAgentThatWasReplacedLosesItsSessionAndIsNotLetInAgain(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		old := d.agent("n", "imap")
		old.set()
		d.Must(&storev1.Command{Command: &storev1.Command_ReplaceNode{ReplaceNode: &storev1.ReplaceNode{Id: "n", Force: true}}})
		old.failsWith(codes.FailedPrecondition, "NODE_REMOVED")
		d.open(d.hub, hello("n", "imap")).failsWith(codes.FailedPrecondition, "NODE_REMOVED")
		next := hello("n", "imap")
		next.Instance = "next"
		a := d.open(d.hub, next)
		a.welcomed()
		a.set()
		d.open(d.hub, hello("n", "imap")).failsWith(codes.FailedPrecondition, "NODE_REMOVED")
	})
}

func TestAnAgentThatIsRefusedForAnythingElseIsNotNoted(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Register("n", "imap")
		d.Remove("n")
		d.open(d.hub, hello("n", "imap")).failsWith(codes.FailedPrecondition, "NODE_REMOVED")
		for _, c := range d.Commands() {
			if c.GetNoteAgent() != nil {
				t.Errorf("noted: %v", c)
			}
		}
	})
}
