package loadfile

import (
	"math"
	"slices"
	"time"
)

// Series is the total of a metric over all nodes with a service. Its samples are sorted by time.
type Series struct {
	Name
	Samples []Sample
	// The fewest and the most nodes that were added up for a sample. Both are 0 if the file has totals.
	FewestNodes, MostNodes int
	// Rounds is 0, unless the totals repeat after that many rows, as the rows of so many nodes would.
	Rounds int
	// blanks is true if the file has cells without a value.
	blanks bool
}

// Sample is a value from a moment on. Milli is the Unix time in milliseconds.
type Sample struct {
	Milli int64
	Value float64
}

// Time returns the moment in UTC.
func (s Sample) Time() time.Time { return time.UnixMilli(s.Milli).UTC() }

func (s Sample) when() string { return s.Time().Format(time.DateTime) + " UTC" }

func (s Sample) blank() bool { return math.IsNaN(s.Value) }

// Last returns the last sample.
func (s Series) Last() Sample { return s.Samples[len(s.Samples)-1] }

// usualStep returns the usual milliseconds between two samples, or 0 for a single one. It is a little
// below the median, so that it is the short step if short and long ones alternate.
func usualStep(samples []Sample) int64 {
	if len(samples) < 2 {
		return 0
	}
	steps := make([]int64, len(samples)-1)
	for i := range steps {
		steps[i] = samples[i+1].Milli - samples[i].Milli
	}
	slices.Sort(steps)
	return steps[len(steps)*2/5]
}

// Gap is a time without samples.
type Gap struct {
	Start  time.Time
	Length time.Duration
}

// fewSamples is the size of a series that was probably typed, with a row for each change.
const fewSamples = 10

// Gaps counts the times in which a series lacks samples, also before its first one and after its last.
func (l *Load) Gaps(s Series) (count int, longest Gap) {
	if len(s.Samples) <= fewSamples && !s.blanks {
		return 0, Gap{}
	}
	step := time.Duration(usualStep(s.Samples)) * time.Millisecond
	see := func(from, to time.Time, tooLong time.Duration) {
		length := to.Sub(from)
		if length == 0 || length < tooLong {
			return
		}
		count++
		if length > longest.Length {
			longest = Gap{from, length}
		}
	}
	see(l.Start, s.Samples[0].Time(), step)
	for i := 1; i < len(s.Samples); i++ {
		see(s.Samples[i-1].Time(), s.Samples[i].Time(), step*7/4)
	}
	see(s.Last().Time(), l.End, step*7/4)
	return count, longest
}
