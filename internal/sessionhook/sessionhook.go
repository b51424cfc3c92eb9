// Package sessionhook lets `roster dev` speak the protocols at the ports of the builtin driver. The
// driver still opens the ports, and counts and ends the sessions.
//
// The hook is a value of the context of Set, so that the driver's released API does not grow.
package sessionhook

import (
	"context"
	"net"
)

// Session is one connection of a client.
type Session struct {
	Service string
	Conn    net.Conn
	// Open ends when the service begins to drain.
	Open context.Context
}

// Hook serves a session until it ends. It reports false at once if it does not speak that protocol.
type Hook func(Session) bool

type key struct{}

// With returns a context that has the hook.
func With(ctx context.Context, hook Hook) context.Context { return context.WithValue(ctx, key{}, hook) }

// From returns the hook of a context, or nil.
func From(ctx context.Context) Hook {
	hook, _ := ctx.Value(key{}).(Hook)
	return hook
}
