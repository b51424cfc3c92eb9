package fsm

import "slices"

// chunkSize is the number of values that one allocation of a journal holds.
const chunkSize = 1024

// journal is a queue: push adds values at the end, pop removes them from the front. A copy
// of the struct is an immutable view, because push writes only beyond the end of every
// earlier copy. Callers may push only to the newest copy. The zero value is empty.
//
// Events and request results are many, small, and always read in order. A radix
// tree for them would need ten times the memory and time.
type journal[T any] struct {
	// chunks[0] contains the value with the sequence number first.
	chunks []*[chunkSize]T
	// Sequence numbers of the oldest value and of the next value to push.
	first, next uint64
}

func (j *journal[T]) len() int { return int(j.next - j.first) }

// at returns the i-th value. The oldest value has index 0.
func (j *journal[T]) at(i int) T {
	seq := j.first + uint64(i)
	return j.chunks[seq/chunkSize-j.first/chunkSize][seq%chunkSize]
}

func (j *journal[T]) push(v T) {
	if j.next%chunkSize == 0 {
		// Clip, so that copies of this journal never share spare capacity.
		j.chunks = append(slices.Clip(j.chunks), new([chunkSize]T))
	}
	j.chunks[len(j.chunks)-1][j.next%chunkSize] = v
	j.next++
}

// pop removes the oldest value.
func (j *journal[T]) pop() {
	j.first++
	if j.first%chunkSize == 0 {
		j.chunks = j.chunks[1:]
	}
}
