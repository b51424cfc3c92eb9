package loadfile

import (
	"cmp"
	"math"

	"roster/internal/slice"
)

// A script that asks one node after the other may write no names. Its rows then look like totals,
// except that they come in rounds.

// examined is how many samples are searched for a period.
const examined = 5000

// roundsInTimes returns the size of the rounds that the times of sorted samples show, or 0.
func roundsInTimes(samples []Sample) int {
	const rounding = 1000 // milliseconds by which even steps differ if times are rounded
	return cmp.Or(bunchSize(samples), period(samples, rounding, func(i int) float64 { return float64(samples[i+1].Milli - samples[i].Milli) }))
}

// roundsInValues returns the size of the rounds that the values of sorted samples suggest, or 0. It is
// less sure, since a total can repeat too. rows is the number of values before equal ones were merged.
func roundsInValues(samples []Sample, rows int) int {
	if merged := countValues(samples); merged > fewSamples && rows >= 2*merged {
		return rows / merged
	}
	known := slice.Filter(samples[:min(len(samples), examined)], func(s Sample) bool { return !s.blank() })
	return period(known, 0, func(i int) float64 { return known[i].Value })
}

func countValues(samples []Sample) (count int) {
	for _, s := range samples {
		if !s.blank() {
			count++
		}
	}
	return count
}

// period returns after how many samples a figure comes far closer to itself than after one. It returns 0
// if there is no such number, if the figure changes by at most least, or if samples are a minute apart.
func period(samples []Sample, least float64, figure func(i int) float64) int {
	const fewestRounds, longest = 10, 64
	count := min(len(samples)-1, examined)
	if count < 2*fewestRounds || samples[count].Milli-samples[0].Milli >= int64(count)*minute {
		return 0
	}
	change := func(lag int) (sum float64) {
		for i := lag; i < count; i++ {
			sum += math.Abs(figure(i) - figure(i-lag))
		}
		return sum / float64(count-lag)
	}
	next := change(1)
	for lag := 2; next > least && lag <= min(longest, count/fewestRounds); lag++ {
		if 3*change(lag) < next {
			return lag
		}
	}
	return 0
}

// bunchSize returns the size of the groups, if most samples come in equal groups of less than a
// minute. Otherwise it returns 0.
func bunchSize(samples []Sample) (size int) {
	const fewestBunches = 4
	mean := (samples[len(samples)-1].Milli - samples[0].Milli) / int64(len(samples))
	pause := max(min(mean*5/4, minute), usualStep(samples)*5/2)
	all, alike, begin, before := 0, 0, 0, 0
	for i := 1; i < len(samples); i++ {
		first, last := samples[begin], samples[i-1]
		if samples[i].Milli-last.Milli <= pause {
			continue
		}
		// People draw a step with two rows: the old value, and a second later the new one.
		isStep := last.Value == samples[i].Value && last.Value != first.Value
		if i-begin == before && before > 1 && last.Milli-first.Milli < minute && !isStep {
			alike, size = alike+1, before
		}
		all, begin, before = all+1, i, i-begin
	}
	if alike < fewestBunches || 2*alike <= all {
		return 0
	}
	return size
}
