// Package slice converts, filters and searches slices in the ways that the standard package slices
// lacks. It changes no argument, and an empty result is nil. The package is pure.
// The package is frozen: a change of its results needs a schema.
package slice

// Map returns the result of convert for each item.
func Map[T, R any](items []T, convert func(T) R) (results []R) {
	for _, item := range items {
		results = append(results, convert(item))
	}
	return results
}

// Filter returns the items for which keep returns true.
func Filter[T any](items []T, keep func(T) bool) (kept []T) {
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// Find returns the first item with the wanted key, or nil.
func Find[T any](items []*T, key func(*T) string, wanted string) *T {
	for _, item := range items {
		if key(item) == wanted {
			return item
		}
	}
	return nil
}
