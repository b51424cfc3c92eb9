package placement

import (
	"bytes"
	"encoding/binary"
)

// indexes returns the numbers from 0 to n-1.
func indexes(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// partition divides nodes into numbered groups.
type partition struct {
	of      []int32 // by node: its group
	samples []int   // by group: its first node
}

// partitionBy groups the nodes that have equal keys.
func partitionBy(nodes int, appendKey func(key []byte, i int) []byte) partition {
	p, known := partition{of: make([]int32, nodes)}, map[string]int32{}
	var key, before []byte
	for i := range nodes {
		key, before = appendKey(before[:0], i), key
		if i > 0 && bytes.Equal(key, before) { // neighbours are often alike
			p.of[i] = p.of[i-1]
			continue
		}
		group, there := known[string(key)]
		if !there {
			group = int32(len(p.samples))
			known[string(key)] = group
			p.samples = append(p.samples, i)
		}
		p.of[i] = group
	}
	return p
}

// appendNumbers appends numbers to a key.
func appendNumbers(key []byte, numbers ...int) []byte {
	for _, n := range numbers {
		key = binary.AppendVarint(key, int64(n))
	}
	return key
}

// appendFlags appends up to eight flags to a key.
func appendFlags(b []byte, flags ...bool) []byte {
	var f byte
	for at, flag := range flags {
		if flag {
			f |= 1 << at
		}
	}
	return append(b, f)
}
