package http

import (
	"maps"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/rpc/rpcerror"
)

func TestAnErrorHasTheArgumentsOfItsReason(t *testing.T) {
	why := reasons.New(reasons.StaleRevision, "revision", "7", "expected", "6")
	refusal := &storev1.Refusal{Code: uint32(codes.Aborted), Reason: why}

	body := bodyOf(status.Convert(rpcerror.FromRefusal(refusal)))

	if body.Reason != why.GetCode() || !maps.Equal(body.Args, why.GetArgs()) {
		t.Errorf("got %+v, want the reason %v", body, why)
	}
}
