package status

import (
	"strconv"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// limitedReasons returns a reason for each of the first problems.MostSimilar elements. If there are
// more elements, a final reason says how many were left out.
func limitedReasons[T any](all []T, sentence func(T) *v1.Reason) []*v1.Reason {
	if len(all) <= problems.MostSimilar {
		return slice.Map(all, sentence)
	}
	return append(slice.Map(all[:problems.MostSimilar], sentence), reasons.New(reasons.MoreLikeThis, "more", reasons.Number(len(all)-problems.MostSimilar)))
}

func itself(r *v1.Reason) *v1.Reason { return r }

// since adds a past time to the arguments, and how long ago it was.
func (t *sources) since(at *timestamppb.Timestamp, args ...string) []string {
	if at == nil {
		return args
	}
	return append(args, "since", reasons.Time(at.AsTime()), "age", duration.Seconds(t.in.Now.Sub(at.AsTime())))
}

// until adds a future time to the arguments, and how far away it is.
func (t *sources) until(at *timestamppb.Timestamp, args ...string) []string {
	if at == nil {
		return args
	}
	args = append(args, "until", reasons.Time(at.AsTime()))
	if at.AsTime().After(t.in.Now) {
		args = append(args, "left", duration.Seconds(at.AsTime().Sub(t.in.Now)))
	}
	return args
}

// nodeIDs returns the ids of the nodes that match.
func (t *sources) nodeIDs(matches func(*v1.Node) bool) []string {
	return slice.Map(slice.Filter(t.f.nodes, matches), (*v1.Node).GetId)
}

// aboutNodes returns one reason for all nodes that match, or nil if none does.
func (t *sources) aboutNodes(code string, matches func(*v1.Node) bool) *v1.Reason {
	ids := t.nodeIDs(matches)
	if len(ids) == 0 {
		return nil
	}
	return reasons.New(code, "nodes", reasons.List(ids))
}

// bare returns a reason without its details.
func bare(r *v1.Reason) *v1.Reason { return &v1.Reason{Code: r.GetCode(), Args: r.GetArgs()} }

// present returns the elements that are not nil.
func present[T any](all ...*T) []*T {
	return slice.Filter(all, func(one *T) bool { return one != nil })
}

func sortedList(names []string) string { return reasons.List(problems.Sorted(names)) }

// sum adds the numbers in an argument.
func sum(all []*v1.Reason, name string) (total int) {
	for _, r := range all {
		n, _ := strconv.Atoi(r.GetArgs()[name]) // an unknown number adds nothing
		total += n
	}
	return total
}
