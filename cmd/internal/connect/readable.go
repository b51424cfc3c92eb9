package connect

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/proto/readable"
)

// Answers contain text from agents, daemons and operators. This file makes it safe to
// print, once for all commands.

// Invoke makes a call and cleans the text in its reply.
func (l *Link) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	err := l.Client.Invoke(ctx, method, args, reply, opts...)
	clean(reply)
	l.noticeMembers(reply)
	return err
}

// NewStream opens a stream and cleans the text in its messages.
func (l *Link) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	s, err := l.Client.NewStream(ctx, desc, method, opts...)
	if err != nil {
		return nil, err
	}
	return cleaningStream{s}, nil
}

type cleaningStream struct{ grpc.ClientStream }

func (c cleaningStream) RecvMsg(m any) error {
	err := c.ClientStream.RecvMsg(m)
	clean(m)
	return err
}

func clean(m any) {
	if m, ok := m.(proto.Message); ok {
		readable.Message(m)
	}
}
