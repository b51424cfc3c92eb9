// Package moment has min and max for times, which the built-in functions do not accept. The package is pure.
package moment

import "time"

// Later returns the later one of two times. If they are equal, it returns a.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Earlier returns the earlier one of two times. If they are equal, it returns a.
func Earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
