package canonical

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

func TestDifferentMessagesHaveDifferentEncodings(t *testing.T) {
	gen := rapid.Custom(func(t *rapid.T) *v1.Node {
		small := rapid.SampledFrom([]string{"", "a", "b", "ab"})
		n := &v1.Node{
			Id: small.Draw(t, "id"), Instance: small.Draw(t, "instance"), Region: small.Draw(t, "region"),
			Generation: rapid.Uint64Range(0, 2).Draw(t, "generation"), Capacity: rapid.Uint32Range(0, 1).Draw(t, "capacity"),
			State: v1.NodeState(rapid.IntRange(0, 2).Draw(t, "state")),
		}
		if rapid.Bool().Draw(t, "labels") {
			n.Labels = rapid.MapOfN(small, small, 0, 2).Draw(t, "labels")
		}
		if rapid.Bool().Draw(t, "time") {
			n.StateChangeTime = &timestamppb.Timestamp{Seconds: rapid.Int64Range(-1, 1).Draw(t, "seconds")}
		}
		if rapid.Bool().Draw(t, "settings") {
			n.Settings = &v1.NodeSettings{Region: new(small.Draw(t, "set"))}
		}
		for range rapid.IntRange(0, 2).Draw(t, "assignments") {
			n.Assignments = append(n.Assignments, &v1.Assignment{Service: small.Draw(t, "service"), Pool: small.Draw(t, "pool")})
		}
		return n
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := gen.Draw(t, "a"), gen.Draw(t, "b")
		same := bytes.Equal(Append(nil, a.ProtoReflect()), Append(nil, b.ProtoReflect()))
		if same != proto.Equal(a, b) {
			t.Fatalf("equal: %t, same encoding: %t\n%v\n%v", proto.Equal(a, b), same, a, b)
		}
	})
}
