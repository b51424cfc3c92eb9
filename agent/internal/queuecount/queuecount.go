// Package queuecount passes a count of queued messages to a driver, which then need not run its command `queue`.
// It also tells a driver that a queue is kept.
package queuecount

import "context"

type key struct{}

// With returns a context that has a count.
func With(ctx context.Context, messages uint32) context.Context {
	return context.WithValue(ctx, key{}, messages)
}

// From returns the count in a context.
func From(ctx context.Context) (messages uint32, has bool) {
	messages, has = ctx.Value(key{}).(uint32)
	return messages, has
}

type keptKey struct{}

// WithKept returns a context in which a daemon may stop with mail in its queue.
func WithKept(ctx context.Context) context.Context { return context.WithValue(ctx, keptKey{}, true) }

// IsKept reports whether a context comes from WithKept.
func IsKept(ctx context.Context) bool { return ctx.Value(keptKey{}) != nil }
