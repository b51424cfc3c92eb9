package virtual

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// heal ends all faults and undoes all orders of the operator.
func (w *world) heal() {
	w.disturb("everything is fixed")
	for _, m := range w.members {
		w.cutMember(m, false)
	}
	for _, h := range w.hosts {
		w.cutHost(h, false)
	}
	for _, m := range w.members {
		m.start()
	}
	for _, h := range w.hosts {
		w.fixServices(h)
		h.start()
	}
	must := func(what string, call func(context.Context) error) {
		if err := w.retry(2*time.Minute, call); err != nil {
			w.t.Fatalf("seed %d: everything is fixed, and %s fails: %v\n%s", w.seed, what, err, w.logText())
		}
	}
	id := w.api.RequestID()
	must("ending freezes", func(ctx context.Context) error {
		for _, scope := range w.freezes(ctx) {
			if _, err := v1.NewFreezeServiceClient(w.api).DeleteFreeze(ctx, &v1.DeleteFreezeRequest{RequestId: id, Id: scope}); err != nil && status.Code(err) != codes.NotFound {
				return err
			}
			id = w.api.RequestID()
		}
		return nil
	})
	for _, h := range w.hosts {
		one, two := w.api.RequestID(), w.api.RequestID()
		must("undrain", func(ctx context.Context) error {
			_, err := v1.NewNodeServiceClient(w.api).UndrainNode(ctx, &v1.UndrainNodeRequest{RequestId: one, Id: h.id})
			return missing(err)
		})
		must("uncordon", func(ctx context.Context) error {
			_, err := v1.NewNodeServiceClient(w.api).UncordonNode(ctx, &v1.UncordonNodeRequest{RequestId: two, Id: h.id})
			return missing(err)
		})
	}
	t := proto.CloneOf(w.topology)
	t.Policy.Repair = v1.Automation_AUTOMATION_AUTO
	if !w.apply(t) {
		w.t.Fatalf("seed %d: everything is fixed, and no topology can be applied\n%s", w.seed, w.logText())
	}
}

// missing ignores the error that a node does not exist. A host that was always cut off
// has never registered.
func missing(err error) error {
	if status.Code(err) == codes.NotFound {
		return nil
	}
	return err
}

func (w *world) freezes(ctx context.Context) (ids []string) {
	got, err := v1.NewFreezeServiceClient(w.api).ListFreezes(ctx, &v1.ListFreezesRequest{})
	if err != nil {
		return nil
	}
	for _, f := range got.GetFreezes() {
		ids = append(ids, f.GetId())
	}
	return ids
}
