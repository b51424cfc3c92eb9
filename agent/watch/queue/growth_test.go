package queue

import (
	"testing"
	"time"
)

func TestOnlyAQueueThatKeepsGrowingIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		at func(minute uint32) uint32
		// It grows from the first of these minutes, and no longer at the second.
		from, to uint32
	}{
		"steady growth": {func(m uint32) uint32 { return 2 * m }, 15, 2000},
		"slow growth":   {func(m uint32) uint32 { return 1 + m/4 }, 60, 2000},
		"one burst":     {func(m uint32) uint32 { return min(m, 8) * 1000 }, 0, 0},
		"noise":         {func(m uint32) uint32 { return 1000 + m%40 }, 0, 0},
		"it levels off": {func(m uint32) uint32 { return min(m, 20) * 10 }, 15, 51},
		"it is delivered": {func(m uint32) uint32 {
			if m < 20 {
				return 10 * m
			}
			return 30
		}, 15, 20},
	} {
		var g growth
		for m := range uint32(2000) {
			if g = g.after(time.Unix(int64(m)*60, 0), c.at(m)); g.grows() != (c.from <= m && m < c.to) {
				t.Fatalf("%s, minute %d: %+v", name, m, g)
			}
		}
	}
}
