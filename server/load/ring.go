package load

import (
	"math"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// tier says how fine and how long a history is.
type tier struct {
	step  time.Duration
	steps int
}

func (t tier) length() time.Duration { return t.step * time.Duration(t.steps) }

// stepAt returns the number of the step that contains a time.
func (t tier) stepAt(at time.Time) int64 { return at.UnixNano() / int64(t.step) }

// ring has the values of the last steps of a tier. NaN marks a step without a value.
type ring struct {
	values []float32
	// newest is the number of the newest step, and count the number of its samples.
	newest int64
	count  uint32
}

// put adds a sample. A step has the mean of its samples, or the largest if peak is set. If the
// clock was set back, the history after now is dropped.
func (r *ring) put(t tier, now time.Time, value float64, peak bool) {
	step, length := t.stepAt(now), int64(t.steps)
	if r.values == nil {
		r.values, r.newest = make([]float32, t.steps), step-length
	}
	if step != r.newest {
		first := min(step, r.newest) + 1
		for s := first; s <= max(step, r.newest) && s < first+length; s++ {
			r.values[s%length] = float32(math.NaN())
		}
		r.newest, r.count = step, 0
	}
	at := &r.values[step%length]
	switch r.count++; {
	case r.count == 1:
		*at = float32(value)
	case peak:
		*at = max(*at, float32(value))
	default:
		*at += (float32(value) - *at) / float32(r.count)
	}
}

// window is the part of a history that a caller asks for.
type window struct {
	from time.Time
	// step is the shortest step that the caller wants.
	step time.Duration
}

// spans returns the values in a window. It merges steps as put merges samples.
func (r *ring) spans(t tier, w window, peak bool) (all []*v1.Span) {
	if r.values == nil {
		return nil
	}
	length, merged := int64(t.steps), max(1, int64((w.step+t.step-1)/t.step))
	oldest := max(r.newest-length+1, t.stepAt(w.from))
	var span *v1.Span
	for first := oldest - oldest%merged; first <= r.newest; first += merged {
		var sum, most, count float64
		for s := max(first, oldest); s < first+merged && s <= r.newest; s++ {
			if value := float64(r.values[s%length]); !math.IsNaN(value) {
				sum, most, count = sum+value, max(most, value), count+1
			}
		}
		if count == 0 {
			span = nil
			continue
		}
		if span == nil {
			span = &v1.Span{StartTime: timestamppb.New(time.Unix(0, first*int64(t.step))), StepDuration: durationpb.New(t.step * time.Duration(merged))}
			all = append(all, span)
		}
		if !peak {
			most = sum / count
		}
		span.Values = append(span.Values, decimal(float32(most)))
	}
	return all
}

// decimal converts a value without adding digits: 0.1 stays 0.1.
func decimal(value float32) float64 {
	if float64(value) == math.Trunc(float64(value)) {
		return float64(value)
	}
	exact, _ := strconv.ParseFloat(strconv.FormatFloat(float64(value), 'g', -1, 32), 64) // it reads its own output
	return exact
}
