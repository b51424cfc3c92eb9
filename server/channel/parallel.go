package channel

import "sync"

// AskAll calls ask for each item at the same time. It returns the answers in the order of the
// items.
func AskAll[T, A any](items []T, ask func(T) A) []A {
	answers := make([]A, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { answers[i] = ask(item) })
	}
	calls.Wait()
	return answers
}
