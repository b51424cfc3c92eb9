package stalwart_test

import (
	"context"
	"errors"
	"fmt"
	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/control"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"sync/atomic"
	"testing"
)

// indexerNode returns a host of 1.x with all tasks and a coordinator, and its port for submission.
func indexerNode(t *testing.T, placed *atomic.Pointer[[]string]) (*node, int) {
	return taskNode(t, placed, func(s settings) {
		s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
}

func (n *node) awaitIndexQueue(d interface {
	CountTasks(context.Context, string) (uint32, error)
}, want uint32) {
	n.Helper()
	n.eventually(fmt.Sprint(want, " messages wait for indexing"), func() error {
		if got, err := d.CountTasks(n.Context(), "indexing"); got != want || err != nil {
			return errors.Join(err, fmt.Errorf("%d do", got))
		}
		return nil
	})
}

func TestContractOnlyANodeWithTheServiceIndexes(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V1, func(t *testing.T) {
		var placed atomic.Pointer[[]string]
		placed.Store(&allTasks)
		n, port := indexerNode(t, &placed)
		d, without := n.driver(), daemon.Set{"submission": daemon.Open, "indexing": daemon.Absent}
		with := daemon.Set{"submission": daemon.Open, "indexing": daemon.Open}
		n.set(d, without)
		pid := n.modes(d, without).PID
		for range 2 {
			n.submitTo(port, 2, "ann@example.test")
			n.awaitIndexQueue(d, 2)
			n.set(d, with)
			n.modes(d, with)
			n.awaitIndexQueue(d, 0)
			n.submitTo(port, 1, "ann@example.test") // the serving process tells the indexer
			n.eventually("it is delivered", func() error {
				if queued, err := d.CountQueue(t.Context()); queued > 0 || err != nil {
					return errors.Join(err, errors.New("it waits"))
				}
				return nil
			})
			n.awaitIndexQueue(d, 0)
			n.set(d, without)
			if o := n.modes(d, without); o.PID != pid || o.Unfinished || warns(o, control.WarnIndexes) || len(n.extras("indexer")) > 0 {
				t.Fatalf("process %d served, and now there is %+v", pid, o)
			}
		}

		n.submitTo(port, 1, "ann@example.test")
		n.awaitIndexQueue(d, 1)
		if placed.Store(nil); !n.observe(d).Unfinished {
			t.Error("no node has the service, and the driver has nothing to do")
		}
		n.set(d, without)
		n.awaitIndexQueue(d, 0)
	})
}

func TestAProcessThatStartedWithIndexingSaysThatItIndexes(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V1, func(t *testing.T) {
		c := newContainer(t, func(settings) {})
		c.start(newAtEachStart)
		withoutCoordinator, _ := taskNode(t, new(atomic.Pointer[[]string]), func(settings) {})
		withoutCoordinator.spec.Placed = c.spec.Placed
		for n, d := range map[*node]daemon.Driver{c.node: c.agent(), withoutCoordinator: withoutCoordinator.driver()} {
			n.set(d, onlySubmission)
			o := n.modes(d, daemon.Set{"indexing": daemon.Open, "housekeeping": daemon.Absent, "smtp-outbound": daemon.Absent})
			if !warns(o, control.WarnIndexes) || warns(o, control.WarnTasksFixed) || o.Unfinished {
				t.Errorf("observed %+v", o)
			}
			n.set(d, daemon.Set{"submission": daemon.Open, "indexing": daemon.Open})
			if o := n.observe(d); warns(o, control.WarnIndexes) || o.Unfinished || len(n.extras("indexer")) > 0 {
				t.Errorf("with the service: %+v", o)
			}
		}
	})
}
