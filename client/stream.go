package client

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// stream is a stream on one member. It also stores the cluster's time from the reply.
type stream struct {
	grpc.ClientStream
	client *Client
	member *member
	// answered means that a message has arrived.
	answered bool
}

func (c *Client) open(ctx context.Context, m *member, desc *grpc.StreamDesc, method string, opts []grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := m.acquire()
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	s := &stream{client: c, member: m}
	s.ClientStream, err = conn.NewStream(ctx, desc, method, opts...)
	if err != nil {
		return nil, DiagnoseDial(ctx, m.address, c.config.TLS != nil, err, nil)
	}
	return s, nil
}

// RecvMsg receives the next message.
func (s *stream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	switch {
	case unavailable(err), ended(err) && !s.answered:
		s.client.avoid(s.member)
	case err == nil && !s.answered:
		s.answered = true
		// A message has arrived, so the header has arrived too, and Header does not block.
		if header, err := s.Header(); err == nil {
			s.client.storeClusterTime(header)
		}
	}
	return err
}
