package http

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc"

	"roster/client"
	v1 "roster/proto/roster/v1"
	gateway "roster/server/http/gateway"
)

// gatewayTo returns the handler for the JSON form of every public call: POST
// /roster.v1.X/Method.
func gatewayTo(api grpc.ClientConnInterface) (http.Handler, error) {
	mux := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, marshaler{}),
		runtime.WithIncomingHeaderMatcher(forwardedHeader),
		runtime.WithOutgoingHeaderMatcher(func(string) (string, bool) { return "", false }),
		runtime.WithMetadata(callerOf),
		runtime.WithErrorHandler(writeError),
		runtime.WithRoutingErrorHandler(writeRoutingError),
		runtime.WithDisablePathLengthFallback(),
	)
	ctx := context.Background() // only the registration uses it
	return mux, errors.Join(
		gateway.RegisterTopologyServiceHandlerClient(ctx, mux, v1.NewTopologyServiceClient(api)),
		gateway.RegisterNodeServiceHandlerClient(ctx, mux, v1.NewNodeServiceClient(api)),
		gateway.RegisterAssignmentServiceHandlerClient(ctx, mux, v1.NewAssignmentServiceClient(api)),
		gateway.RegisterEndpointServiceHandlerClient(ctx, mux, v1.NewEndpointServiceClient(api)),
		gateway.RegisterClusterServiceHandlerClient(ctx, mux, v1.NewClusterServiceClient(api)),
		gateway.RegisterEventServiceHandlerClient(ctx, mux, v1.NewEventServiceClient(api)),
		gateway.RegisterPlanServiceHandlerClient(ctx, mux, v1.NewPlanServiceClient(api)),
		gateway.RegisterFreezeServiceHandlerClient(ctx, mux, v1.NewFreezeServiceClient(api)),
		gateway.RegisterAuthorityServiceHandlerClient(ctx, mux, v1.NewAuthorityServiceClient(api)),
		gateway.RegisterRevocationServiceHandlerClient(ctx, mux, v1.NewRevocationServiceClient(api)),
		gateway.RegisterSafeModeServiceHandlerClient(ctx, mux, v1.NewSafeModeServiceClient(api)),
		gateway.RegisterRolloutServiceHandlerClient(ctx, mux, v1.NewRolloutServiceClient(api)),
		gateway.RegisterWhatIfServiceHandlerClient(ctx, mux, v1.NewWhatIfServiceClient(api)),
	)
}

// forwardedHeader passes only the cluster id header to the gRPC server. With other
// headers, a client could forge gRPC metadata such as the caller's identity.
func forwardedHeader(header string) (string, bool) {
	if strings.EqualFold(header, client.ClusterIDKey) {
		return client.ClusterIDKey, true
	}
	return "", false
}

// callPrefix begins the path of every call.
const callPrefix = "/roster.v1."

// notFoundUnlessCall lets API calls through, and answers other requests with 404. The 404
// needs no certificate, since the list of pages is not secret.
func notFoundUnlessCall(calls http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost || strings.HasPrefix(r.URL.Path, callPrefix) {
			calls.ServeHTTP(w, r)
			return
		}
		refuse(w, http.StatusNotFound, "not_found", "NO_SUCH_PAGE", "there is no page "+r.URL.Path+": the web page is at /, and calls are POST "+callPrefix+"SERVICE/METHOD, see /openapi.json")
	})
}
