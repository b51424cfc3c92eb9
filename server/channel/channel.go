// Package channel has the waits that members need in many places: for a channel, and for calls that run at the
// same time.
package channel

import (
	"context"
	"iter"
)

// Offer sends a value if that does not block, and otherwise drops it.
func Offer[T any](to chan<- T, value T) {
	select {
	case to <- value:
	default:
	}
}

// Wait waits until a signal arrives or the channel is closed. It returns false if ctx ends first.
func Wait(ctx context.Context, signal <-chan struct{}) bool {
	select {
	case <-ctx.Done():
		return false
	case <-signal:
		return true
	}
}

// Values yields what a channel receives, until ctx ends. The channel must not be closed.
func Values[T any](ctx context.Context, from <-chan T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for {
			select {
			case <-ctx.Done():
				return
			case value := <-from:
				if !yield(value) {
					return
				}
			}
		}
	}
}
