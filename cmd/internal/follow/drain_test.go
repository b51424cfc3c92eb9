package follow_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	v1 "roster/proto/roster/v1"
)

// drained returns a draining node that is up. change can modify it.
func drained(change func(*v1.Node)) *v1.Node {
	n := &v1.Node{
		Id: "node-3", State: v1.NodeState_NODE_STATE_UP, Generation: 8, ReportedGeneration: 8,
		Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{}},
		Reports:  []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}},
	}
	if change != nil {
		change(n)
	}
	return n
}

func serving(n *v1.Node) {
	n.Assignments = []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}}
	n.Reports[0].State = v1.ServiceState_SERVICE_STATE_SERVING
}

// nodes returns a function that returns each node in turn, and then repeats the
// last one.
func nodes(reads *int, all ...*v1.Node) follow.ReadNode {
	return func(context.Context) (*v1.Node, *v1.Status, error) {
		*reads++
		return proto.CloneOf(all[min(*reads, len(all))-1]), &v1.Status{}, nil
	}
}

func ignoreProgress(*v1.Status, []string, error) {}

func TestANodeIsDrainedOnceNothingRunsThereAnyMore(t *testing.T) {
	for name, last := range map[string]func(*v1.Node){
		"while a service is assigned": serving,
		"while one ends": func(n *v1.Node) {
			n.Reports[0].State = v1.ServiceState_SERVICE_STATE_DRAINING
		},
		"while its agent has not heard": func(n *v1.Node) { n.ReportedGeneration = 7 },
		"while one that was just taken away is still seen serving": func(n *v1.Node) {
			n.Reports[0].State = v1.ServiceState_SERVICE_STATE_SERVING
		},
	} {
		t.Run("not "+name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				reads := 0
				_, err := follow.Drained(t.Context(), "node-3", nodes(&reads, drained(serving), drained(last), drained(last), drained(nil)), ignoreProgress)
				if err != nil || reads != 4 {
					t.Errorf("it ended with %v after %d of 4 reads", err, reads)
				}
			})
		})
	}
}

func TestADownNodeIsDrainedByItsRecordAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		down := drained(func(n *v1.Node) {
			n.State, n.ReportedGeneration = v1.NodeState_NODE_STATE_DOWN, 7
			n.Reports[0].State = v1.ServiceState_SERVICE_STATE_SERVING
		})
		if _, err := follow.Drained(t.Context(), "node-3", nodes(&reads, down), ignoreProgress); err != nil {
			t.Error(err)
		}
	})
}

func TestAnUnmanagedServiceDoesNotBlockADrainForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		foreign := drained(func(n *v1.Node) { n.Reports[0].State = v1.ServiceState_SERVICE_STATE_SERVING })
		node, err := follow.Drained(t.Context(), "node-3", nodes(&reads, foreign), ignoreProgress)
		if err != nil || len(node.GetReports()) != 1 {
			t.Errorf("it ended with %v, %v", node, err)
		}
	})
}

func TestALostLeaderDoesNotEndTheWaitForADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads, backoffs := 0, 0
		_, err := follow.Drained(t.Context(), "node-3", func(context.Context) (*v1.Node, *v1.Status, error) {
			if reads++; reads < 3 {
				return nil, nil, status.Error(codes.Unavailable, "no leader")
			}
			return drained(nil), withProblems(nil), nil
		}, func(_ *v1.Status, _ []string, lastError error) {
			if lastError != nil {
				backoffs++
			}
		})
		if err != nil || backoffs != 2 {
			t.Errorf("it ended with %v, lastError was shown %d times", err, backoffs)
		}
	})
}

func TestAnInterruptedWaitSaysThatTheDrainContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		late, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := follow.Drained(late, "node-3", nodes(&reads, drained(serving)), ignoreProgress)
		if exit.Code(err) != exit.Deadline || !strings.Contains(err.Error(), "imap still serves") || !strings.Contains(err.Error(), "the drain goes on") {
			t.Errorf("a deadline ended it with %d, %v", exit.Code(err), err)
		}
		stopped, stop := context.WithCancel(t.Context())
		_, err = follow.Drained(stopped, "node-3", nodes(&reads, drained(serving)), func(*v1.Status, []string, error) { stop() })
		if !errors.Is(err, follow.ErrLeft) || exit.Code(err) != exit.Failed || exit.Sentence(err) == "stopped" {
			t.Errorf("Ctrl-C ended it with %d, %v", exit.Code(err), err)
		}
	})
}

func TestADrainThatSomebodyCalledOffIsNoSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		_, err := follow.Drained(t.Context(), "node-3", nodes(&reads, drained(serving), drained(func(n *v1.Node) { n.Settings.Drain = nil })), ignoreProgress)
		if !errors.Is(err, follow.ErrUndrained) {
			t.Errorf("it ended with %v", err)
		}
	})
}

func TestANodeIsNotDrainedWhileAServiceIsStillDraining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		stopping := drained(func(n *v1.Node) { n.Reports[0].State = v1.ServiceState_SERVICE_STATE_DRAINING })
		if _, err := follow.Drained(ctx, "node-3", nodes(new(int), stopping), ignoreProgress); exit.Code(err) != exit.Deadline {
			t.Errorf("the wait ended with %v", err)
		}
	})
}
