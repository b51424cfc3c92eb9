package handover

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/watch/queue"
	v1 "roster/proto/roster/v1"
)

// twoHeld is a Postfix that holds the messages 1 and 2.
type twoHeld struct {
	Simulation
	dir string
}

func (p twoHeld) Run(_ context.Context, argv []string, _ io.Reader, output io.Writer) error {
	text := "queue_directory = " + p.dir + "\n"
	if argv[0] == "postqueue" {
		text = `{"queue_name":"hold","queue_id":"1"}{"queue_name":"hold","queue_id":"2"}`
	}
	_, err := io.WriteString(output, text)
	return err
}

func TestEachReportNamesTheNodesThatMayHaveAMessage(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"hold/1": "", "queue-out/1.json": `{"id":"1","to":"mail-2","receipt":"A"}`,
		"hold/2": "", "queue-out/2.json": `{"id":"2","to":"mail-4","receipt":"B"}`,
	} {
		path := filepath.Join(dir, name)
		if os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, []byte(text), 0o600) != nil {
			t.Fatal("cannot write", path)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		var last *v1.QueueMoveProgress
		k := queue.New(Simulate(twoHeld{dir: dir}, queue.Config{
			Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}, Logger: slog.New(slog.DiscardHandler), ReportEntry: func(*v1.QueueHandover) {},
			Report: func(s *v1.QueueSummary, p *v1.QueueMoveProgress) {
				var named []any
				for _, stay := range s.GetUnconfirmed() {
					named = append(named, stay.GetDetail(), stay.GetIds())
				}
				if last = p; fmt.Sprint(named) != "[mail-2 [1] mail-4 [2]]" {
					t.Fatalf("%v with the progress %v", named, p)
				}
			},
		}))
		k.Observe(queue.State{Running: true, Drains: true, Queued: new(uint32(2))})
		k.Hear(&v1.HeartbeatAck{HasLeader: true, QueueMove: &v1.QueueMove{Id: 1, To: "mail-1", ToDaemon: "postfix"}})
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		if k.Run(ctx); last.GetState() != v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED {
			t.Error(last)
		}
	})
}
