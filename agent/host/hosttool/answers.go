package hosttool

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// keepFor limits the age of an answer. It may depend on more than the files, such as the host's addresses.
	keepFor = 5 * time.Minute
	// keepErrorFor is the pause before a question that has failed is asked again.
	keepErrorFor = 10 * time.Second
)

// Answers keeps one answer of a daemon's tool for each question, until the files behind it change.
type Answers[T any] struct {
	// turn is a lock that a caller can stop waiting for.
	turn    chan struct{}
	stamp   string
	answers map[string]answer[T]
}

type answer[T any] struct {
	value T
	err   error
	until time.Time
}

// NewAnswers returns Answers that has none yet.
func NewAnswers[T any]() *Answers[T] {
	return &Answers[T]{turn: make(chan struct{}, 1), answers: make(map[string]answer[T])}
}

// Get returns the answer to a question, and calls ask if it has none. A new stamp drops all answers.
// Callers share the value, and must not change it.
func (t *Answers[T]) Get(ctx context.Context, stamp, question string, ask func() (T, error)) (value T, err error) {
	select {
	case t.turn <- struct{}{}:
		defer func() { <-t.turn }()
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
	if stamp != t.stamp {
		t.stamp = stamp
		clear(t.answers)
	}
	if was := t.answers[question]; time.Now().Before(was.until) {
		return was.value, was.err
	}
	value, err = ask()
	if err == nil {
		t.answers[question] = answer[T]{value, nil, time.Now().Add(keepFor)}
	} else if ctx.Err() == nil { // the next caller may have more time
		t.answers[question] = answer[T]{value, err, time.Now().Add(keepErrorFor)}
	}
	return value, err
}

// Stamp returns a text that changes with each of the files. It is empty if all are missing.
func Stamp(paths ...string) string {
	var all strings.Builder
	for _, path := range paths {
		var st unix.Stat_t
		if unix.Stat(path, &st) == nil {
			fmt.Fprint(&all, st.Ino, st.Size, st.Ctim)
		}
	}
	return all.String()
}
