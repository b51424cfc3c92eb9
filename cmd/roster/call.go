package main

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
)

// call makes one call with the usual timeout.
func call[Request, Response any](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	return method(ctx, request)
}

// list calls a list method until it has all pages, and returns them as one
// response.
func list[Request, Response proto.Message](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	return client.ListAll(ctx, method, request)
}

// longCallTimeout is the default timeout of calls that need much computation.
const longCallTimeout = 5 * time.Minute

// callLong makes a call that may take long.
func callLong[Request, Response any](ctx context.Context, sh *shell, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := sh.connect.Long(ctx, longCallTimeout)
	defer cancel()
	return method(ctx, request)
}

// explainUnsupported explains the error of a member that is too old for a call.
func explainUnsupported(err error) error {
	if status.Code(err) == codes.Unimplemented {
		return errors.New("the member that answered is too old to know this: upgrade it, or ask another with --member")
	}
	return err
}
