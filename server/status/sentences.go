package status

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// sentenceWriter collects the sentences of a status.
type sentenceWriter struct {
	s         *v1.Status
	in        Input
	f         facts
	sentences []*v1.Reason
	// similar has the sentences that addEach has left out.
	similar []*v1.Reason
}

func (t *sentenceWriter) addNew(code string, args ...string) { t.add(reasons.New(code, args...)) }

func (t *sentenceWriter) add(rs ...*v1.Reason) { t.sentences = append(t.sentences, rs...) }

// maxSimilar bounds the number of similar sentences about services, nodes and freezes.
// Other commands list all of them.
const maxSimilar = 10

// addEach adds one sentence for each element, at most maxSimilar.
func addEach[T any](t *sentenceWriter, all []T, sentence func(T) *v1.Reason) {
	t.add(limitedReasons(all, sentence)...)
	t.similar = append(t.similar, slice.Map(all[min(len(all), maxSimilar):], sentence)...)
}

// limitedReasons returns a reason for each of the first maxSimilar elements. If there are
// more elements, a final reason says how many were left out.
func limitedReasons[T any](all []T, sentence func(T) *v1.Reason) []*v1.Reason {
	if len(all) <= maxSimilar {
		return slice.Map(all, sentence)
	}
	return append(slice.Map(all[:maxSimilar], sentence), reasons.New(reasons.MoreLikeThis, "more", reasons.Number(len(all)-maxSimilar)))
}

func itself(r *v1.Reason) *v1.Reason { return r }

// since adds a past time to the arguments, and how long ago it was.
func (t *sentenceWriter) since(at *timestamppb.Timestamp, args ...string) []string {
	if at == nil {
		return args
	}
	return append(args, "since", reasons.Time(at.AsTime()), "age", duration.Seconds(t.in.Now.Sub(at.AsTime())))
}

// until adds a future time to the arguments, and how far away it is.
func (t *sentenceWriter) until(at *timestamppb.Timestamp, args ...string) []string {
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
func (t *sentenceWriter) nodeIDs(matches func(*v1.Node) bool) []string {
	return slice.Map(slice.Filter(t.f.nodes, matches), (*v1.Node).GetId)
}

// addNodes adds one sentence about all nodes that match.
func (t *sentenceWriter) addNodes(code string, matches func(*v1.Node) bool) {
	if ids := t.nodeIDs(matches); len(ids) > 0 {
		t.addNew(code, "nodes", reasons.List(ids))
	}
}

// addFirstNode adds one sentence about the first node that matches.
func (t *sentenceWriter) addFirstNode(code string, matches func(*v1.Node) bool) {
	if ids := t.nodeIDs(matches); len(ids) > 0 {
		t.addNew(code, "node", ids[0])
	}
}
