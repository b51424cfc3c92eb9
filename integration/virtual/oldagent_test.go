package virtual

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"roster/integration/virtual/internal/story"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// runOldAgents replaces the agents of some hosts by those of 0.4.0, for the time of a step. Members refuse
// them, so they only keep calling, and their daemons run on.
func (w *world) runOldAgents(s story.Step) {
	ctx, stop := context.WithCancel(w.ctx)
	var calling sync.WaitGroup
	defer calling.Wait()
	defer stop()
	addresses := w.addresses()
	if only := s.Options["member"]; only != "" {
		w.locked(func() { addresses = []string{w.member(only).address} })
	}
	for _, id := range s.Targets {
		h := w.host(id)
		hello := &v1.Hello{Node: id, Instance: w.state().Node(id).GetInstance(), Version: "0.4.0", Capability: 4}
		calling.Go(func() {
			for pause.For(ctx, 5*time.Second) { // the longest pause of that release
				for _, address := range addresses {
					h.callAsOldAgent(ctx, address, hello)
				}
			}
		})
	}
	w.fault(s, agentKilled)
}

func (h *host) callAsOldAgent(ctx context.Context, address string, hello *v1.Hello) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(h.wire.Dial))
	must(err)
	defer func() { _ = conn.Close() }()
	stream, err := v1.NewAgentServiceClient(conn).Session(ctx)
	if err != nil {
		return // this member is away
	}
	_ = stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Hello{Hello: hello}}) // Recv returns the reason
	if _, err := stream.Recv(); err == nil {
		h.w.log.breaks("agents/old", "a member has accepted the old agent of %s", h.ID)
	}
}
