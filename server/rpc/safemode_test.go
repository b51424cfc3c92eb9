package rpc

import (
	"roster/proto/reasons"
	"testing"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
)

func TestTheOperatorEndsSafeModeAndNoneBeginsForAWhile(t *testing.T) {
	l := serve(t)
	l.log.Must(&storev1.Command{Command: &storev1.Command_SetNodeStates{SetNodeStates: &storev1.SetNodeStates{
		SafeMode: &storev1.SafeModeChange{SafeMode: &v1.SafeMode{Reason: reasons.Quote("4 of 10 nodes are silent"), SilentNodeCount: 4, RegisteredNodeCount: 10}},
	}}})
	get := func() *v1.GetSafeModeResponse {
		answer, err := l.safeMode().GetSafeMode(t.Context(), &v1.GetSafeModeRequest{})
		l.must(err)
		return answer
	}
	if g := get(); g.GetSafeMode().GetSilentNodeCount() != 4 || g.GetOverride() != nil {
		t.Errorf("in safe mode: %v", g)
	}
	l.stays(func() {
		_, err := l.safeMode().ExitSafeMode(t.Context(), &v1.ExitSafeModeRequest{RequestId: l.RequestID()})
		l.refuse(err, want{codes.InvalidArgument, "INVALID", "--reason"})
		_, err = l.safeMode().ExitSafeMode(t.Context(), &v1.ExitSafeModeRequest{RequestId: l.RequestID(), Reason: "fire", Duration: durationpb.New(25 * time.Hour)})
		l.refuse(err, want{codes.InvalidArgument, "INVALID", "from 1s to 24h"})
	})
	_, err := l.safeMode().ExitSafeMode(t.Context(), &v1.ExitSafeModeRequest{RequestId: l.RequestID(), Reason: "the rack burned"})
	l.must(err)
	g := get()
	left := time.Until(g.GetOverride().GetExpireTime().AsTime())
	if g.GetSafeMode() != nil || reasons.Key(g.GetOverride().GetReason()) != reasons.Key(reasons.Quote("the rack burned")) || left < 58*time.Minute || left > time.Hour {
		t.Errorf("after the end: %v", g)
	}
}
