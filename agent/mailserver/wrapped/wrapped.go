// Package wrapped reaches one of Roster's drivers through a wrapper that a Go program has put around it.
// Such a wrapper may have only the methods of daemon.Driver. It then hides daemon.QueueGuard, and passes on
// nothing but the arguments of Set. Programs written against 0.4.0 rely on the context for that.
package wrapped

import "context"

type queuedMailKey struct{}

// AllowQueuedMail returns a context in which Set may stop a daemon with mail in its queue.
func AllowQueuedMail(ctx context.Context) context.Context {
	return context.WithValue(ctx, queuedMailKey{}, true)
}

// AllowsQueuedMail reports whether a context comes from AllowQueuedMail.
func AllowsQueuedMail(ctx context.Context) bool { return ctx.Value(queuedMailKey{}) != nil }
