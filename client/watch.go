package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/pause"
)

// message is the interface of all messages that a watch receives.
type message[T any] interface {
	*T
	GetIndex() uint64
	GetEpoch() uint64
}

// Watch calls a watch method, such as WatchEvents, and then calls handle with each
// message, in order. It returns when handle returns an error, the context ends, or a
// member refuses the watch permanently. For example, OUT_OF_RANGE means that the events
// were deleted.
//
// If a stream breaks, Watch opens a new one on another member. It continues after the
// epoch and index of the last message that was handled. The after_index and the epoch
// of the request say where to begin. Watch does not change the request.
//
// On a Client, Watch also leaves a member that has heard no leader for 2 to 3 s, if
// another member hears one. From the first watch on, the Client also uses the members
// that the cluster names, so a watch outlives those of the Config. On a connection
// from Client.On, it stays with that member.
//
// An error of handle is returned unchanged. Other errors contain what, which names the
// things that are watched.
func Watch[Request proto.Message, T any, M message[T]](
	ctx context.Context, what string,
	method func(context.Context, Request, ...grpc.CallOption) (grpc.ServerStreamingClient[T], error),
	from Request, handle func(M) error,
) error {
	request := proto.CloneOf(from)
	for round := 0; ; round++ {
		moved, err := watchOnce(ctx, method, request, handle)
		var own handlerError
		switch {
		case errors.As(err, &own):
			return own.error
		case ctx.Err() != nil:
			return ctx.Err()
		case !retryable(err):
			return fmt.Errorf("watch %s: %w", what, err)
		}
		if moved {
			round = 0
		}
		if !pause.For(ctx, pause.Jitter(pause.Doubled(firstPause, 5*time.Second, round))) {
			return ctx.Err()
		}
	}
}

// watchOnce handles one stream, from opening to its end. It stores the position of each
// handled message in request. moved reports whether there was such a message.
func watchOnce[Request proto.Message, T any, M message[T]](
	ctx context.Context,
	method func(context.Context, Request, ...grpc.CallOption) (grpc.ServerStreamingClient[T], error),
	request Request, handle func(M) error,
) (moved bool, err error) {
	var checking sync.WaitGroup
	defer checking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var openedOn atomic.Pointer[member]
	s, err := method(context.WithValue(ctx, openedOnKey{}, &openedOn), proto.CloneOf(request))
	if err != nil {
		return false, err
	}
	if m := openedOn.Load(); m != nil {
		m.client.useLearned()
		checking.Go(func() { m.client.leaveWhenCutOff(ctx, m, cancel) })
	}
	for {
		m, err := s.Recv()
		if err != nil {
			return moved, err
		}
		if err := handle(m); err != nil {
			return moved, handlerError{err}
		}
		request.ProtoReflect().Set(field(request, "epoch"), protoreflect.ValueOfUint64(M(m).GetEpoch()))
		request.ProtoReflect().Set(field(request, "after_index"), protoreflect.ValueOfUint64(M(m).GetIndex()))
		moved = true
	}
}

// handlerError distinguishes an error of handle from an error of the stream.
type handlerError struct{ error }

// retryable reports whether a watch may open a new stream after this error.
func retryable(err error) bool {
	if errors.Is(err, io.EOF) {
		return true
	}
	if unanswered, ok := errors.AsType[*UnansweredError](err); ok && unanswered.all(misdialled) {
		return false
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.Canceled, codes.DeadlineExceeded, codes.Aborted, codes.ResourceExhausted:
		return true
	}
	return false
}
