package draft

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"roster/fsm/placement"
)

// shortestRun is the smallest number of ids that are written as a range.
const shortestRun = 3

// CompressIDs returns patterns for exactly these ids, in the form that
// topology.ExpandIDs reads. For example, node-1, node-2 and node-3 become
// node-[1-3]. Ranges use the last number in an id. Numbers with leading zeros
// form ranges only with numbers of the same length.
func CompressIDs(ids []string) (patterns []string) {
	ids = slices.Compact(slices.SortedFunc(slices.Values(ids), placement.Compare))
	type key struct {
		head, tail string
		// width is the length of the number if it has leading zeros, and 0
		// otherwise.
		width int
	}
	runs := map[key][]uint64{}
	for _, id := range ids {
		head, number, tail := lastNumber(id)
		value, err := strconv.ParseUint(number, 10, 31)
		if err != nil {
			patterns = append(patterns, id)
			continue
		}
		k := key{head: head, tail: tail}
		if len(number) > 1 && number[0] == '0' {
			k.width = len(number)
		}
		runs[k] = append(runs[k], value)
	}
	for k, values := range runs {
		// For example, node-08, node-09 and node-10 form one range. So move the
		// numbers of the same length to the padded ones.
		if k.width > 0 {
			plain := key{head: k.head, tail: k.tail}
			for _, v := range runs[plain] {
				if len(strconv.FormatUint(v, 10)) == k.width {
					values = append(values, v)
				}
			}
			runs[k] = values
			runs[plain] = slices.DeleteFunc(runs[plain], func(v uint64) bool { return len(strconv.FormatUint(v, 10)) == k.width })
		}
	}
	for k, values := range runs {
		slices.Sort(values)
		for len(values) > 0 {
			n := 1
			for n < len(values) && n < mostInRange && values[n] == values[0]+uint64(n) {
				n++
			}
			patterns = append(patterns, spell(k.head, k.tail, k.width, values[:n])...)
			values = values[n:]
		}
	}
	slices.SortFunc(patterns, placement.Compare)
	return patterns
}

// mostInRange is the largest number of ids in one pattern.
const mostInRange = 10_000

func spell(head, tail string, width int, run []uint64) (patterns []string) {
	if len(run) < shortestRun {
		for _, v := range run {
			patterns = append(patterns, fmt.Sprintf("%s%0*d%s", head, width, v, tail))
		}
		return patterns
	}
	return []string{fmt.Sprintf("%s[%0*d-%0*d]%s", head, width, run[0], width, run[len(run)-1], tail)}
}

// lastNumber splits an id into the last number and the text around it. number
// is "" if there is none.
func lastNumber(id string) (head, number, tail string) {
	end := strings.LastIndexAny(id, "0123456789") + 1
	begin := len(strings.TrimRight(id[:end], "0123456789"))
	return id[:begin], id[begin:end], id[end:]
}
