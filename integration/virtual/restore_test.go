package virtual

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/grpc"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

// restore saves a snapshot. Later all members are lost, and the operator restores it.
func (w *world) restore(s story.Step) {
	snapshot, saved := order(w, judge.Other, patience, w.save, &v1.SaveSnapshotRequest{})
	if !saved {
		return
	}
	time.Sleep(s.Options.Duration("after"))
	defer w.exclusive(s.Verb)()
	defer w.log.inEffect(s.Verb)()
	w.log.say("step", "all members are lost; restore")
	w.during(func() {
		w.restoreFirst(snapshot)
		for _, m := range w.members[1:] {
			if m.join(w.ctx, insist) != nil { // the schema may have risen above its flag
				w.locked(func() { m.maxSchema = 0 })
				must(m.join(w.ctx, insist))
			}
		}
		w.retransfer(w.members[0])
		time.Sleep(aftermath)
	}, func(int) { w.disturbMembers() })
}

func (w *world) save(ctx context.Context, r *v1.SaveSnapshotRequest, _ ...grpc.CallOption) (snapshot []byte, _ error) {
	stream, err := v1.NewClusterServiceClient(w.api).SaveSnapshot(ctx, r)
	for err == nil {
		var part *v1.SaveSnapshotResponse
		part, err = stream.Recv()
		snapshot = append(snapshot, part.GetData()...)
	}
	if errors.Is(err, io.EOF) {
		return snapshot, nil
	}
	return nil, err
}

// restoreFirst ends all members and all work on hosts, and restores the first member.
func (w *world) restoreFirst(snapshot []byte) {
	w.change(func() {
		w.log.note(judge.Fact{Kind: judge.Restored})
		w.crew.leave()
		for _, m := range w.members {
			m.killed++
		}
	})
	for _, m := range w.members {
		must(os.RemoveAll(m.dir))
	}
	first, file := w.members[0], filepath.Join(w.dir, "snapshot")
	must(os.WriteFile(file, snapshot, 0o600))
	time.Sleep(time.Second)
	restored, err := raftnode.Restore(first.dir, file, raftnode.RestoreOptions{MemberName: first.name, RaftAddress: first.raft, Address: first.address, Now: first.now()})
	must(err)
	w.change(func() {
		for _, m := range w.members {
			m.id = ""
			m.killed--
		}
		first.id, w.learnt.restores = restored.ID, append(w.learnt.restores, restored.Epoch)
	})
}

// limitSchema restarts one member after the other with another --max-schema. 0 removes the flag.
func (w *world) limitSchema(s story.Step) {
	defer w.exclusive(s.Verb)()
	defer w.log.inEffect(s.Verb)()
	for _, m := range w.members {
		w.change(func() { w.disturbMembers(); m.stopped++ })
		time.Sleep(time.Second)
		w.change(func() { m.stopped--; m.maxSchema = uint32(s.Options.Number("schema")) })
		time.Sleep(aftermath)
	}
}
