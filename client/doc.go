// Package client calls a cluster through any of its members. It repeats failed calls
// where that is safe, creates request ids, and continues watches after a broken stream.
// Begin reading at Client.Invoke.
//
// A Client is a grpc.ClientConnInterface, so the generated clients work on it:
//
//	c, err := client.New(client.Config{Members: []string{"10.0.0.1:7401"}, TLS: tls})
//	…
//	defer c.Close()
//	nodes := v1.NewNodeServiceClient(c)
//	_, err = nodes.CordonNode(ctx, &v1.CordonNodeRequest{RequestId: c.RequestID(), Id: "mx1"})
//
// A call goes to the member that answered last. If that member cannot be reached, or
// knows no leader, the client tries the others until the context ends. So every call
// needs a deadline. See docs/reference/api.md.
//
// The package must not know the server: it never imports server or fsm.
//
// A Client is safe for concurrent use. New opens no connection. The first call that
// needs a connection opens it, and Close closes it.
package client
