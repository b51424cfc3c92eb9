package client

import (
	"context"

	"google.golang.org/grpc"
)

// On returns a connection to the one member at an address. It tries no other member,
// and repeats no call. Closing the client closes the connection.
func (c *Client) On(address string) (grpc.ClientConnInterface, error) {
	if err := c.config.checkMember(address); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	if c.byAddress[address] == nil {
		c.byAddress[address] = &member{address: address, client: c}
	}
	return c.byAddress[address], nil
}

// Invoke calls this member once.
func (m *member) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	_, err := m.client.invoke(m.client.outgoing(ctx), m, method, args, reply, opts)
	return err
}

// NewStream opens a stream on this member.
func (m *member) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	return m.client.open(m.client.outgoing(ctx), m, desc, method, opts)
}
