package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/cmd/internal/exit"
	"roster/fsm/topology"
	"roster/proto/strictyaml"
)

// call makes one call with the usual timeout.
func call[Request, Response any](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	response, err := method(ctx, request)
	if file, has := any(request).(interface{ GetSource() []byte }); has {
		err = explainNewerKey(err, file.GetSource())
	}
	return response, explainUnsupported(err)
}

// explainNewerKey explains that a member refuses a key of a topology that this program knows.
func explainNewerKey(err error, source []byte) error {
	refusal := status.Convert(err).Proto()
	if !strings.Contains(refusal.GetMessage(), "["+strictyaml.RuleUnknownKey+"]") {
		return err
	}
	if _, own := topology.Parse("topology", source); own != nil {
		return err
	}
	refusal.Message += "\nThe member that answered is too old to know this key. Remove the key, or upgrade the members."
	return status.ErrorProto(refusal)
}

// list calls a list method until it has all pages, and returns them as one
// response.
func list[Request, Response proto.Message](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	response, err := client.ListAll(ctx, method, request)
	return response, explainUnsupported(err)
}

// longCallTimeout is the default timeout of calls that need much computation.
const longCallTimeout = 5 * time.Minute

// callLong makes a call that may take long.
func callLong[Request, Response any](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Long(ctx, longCallTimeout)
	defer cancel()
	response, err := method(ctx, request)
	return response, explainUnsupported(err)
}

// explainUnsupported explains the error of a member that lacks a call, as during an upgrade.
func explainUnsupported(err error) error {
	if status.Code(err) == codes.Unimplemented {
		return exit.Reworded(err, errors.New("the member that answered is too old to know this: upgrade it, or ask another with --member"), nil)
	}
	return err
}
