package http

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"roster/client"
	v1 "roster/proto/roster/v1"
	"roster/proto/textfile"
	gateway "roster/server/http/gateway"
)

// gatewayTo returns the handler for the JSON form of every public call: POST
// /roster.v1.X/Method.
func gatewayTo(api grpc.ClientConnInterface) (http.Handler, error) {
	mux := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, marshaler{}),
		runtime.WithIncomingHeaderMatcher(forwardedHeader),
		runtime.WithOutgoingHeaderMatcher(returnedHeader),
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
		gateway.RegisterBackendServiceHandlerClient(ctx, mux, v1.NewBackendServiceClient(api)),
		gateway.RegisterHostServiceHandlerClient(ctx, mux, v1.NewHostServiceClient(api)),
		gateway.RegisterDebugServiceHandlerClient(ctx, mux, v1.NewDebugServiceClient(api)),
		gateway.RegisterModelServiceHandlerClient(ctx, mux, v1.NewModelServiceClient(api)),
		gateway.RegisterIncidentServiceHandlerClient(ctx, mux, v1.NewIncidentServiceClient(api)),
		gateway.RegisterVerifyServiceHandlerClient(ctx, mux, v1.NewVerifyServiceClient(api)),
		gateway.RegisterUserGroupServiceHandlerClient(ctx, mux, v1.NewUserGroupServiceClient(api)),
		gateway.RegisterClusterServiceHandlerClient(ctx, mux, v1.NewClusterServiceClient(api)),
		gateway.RegisterDoctorServiceHandlerClient(ctx, mux, v1.NewDoctorServiceClient(api)),
		gateway.RegisterEventServiceHandlerClient(ctx, mux, v1.NewEventServiceClient(api)),
		gateway.RegisterPlanServiceHandlerClient(ctx, mux, v1.NewPlanServiceClient(api)),
		gateway.RegisterFreezeServiceHandlerClient(ctx, mux, v1.NewFreezeServiceClient(api)),
		gateway.RegisterAuthorityServiceHandlerClient(ctx, mux, v1.NewAuthorityServiceClient(api)),
		gateway.RegisterUserServiceHandlerClient(ctx, mux, v1.NewUserServiceClient(api)),
		gateway.RegisterQueueServiceHandlerClient(ctx, mux, v1.NewQueueServiceClient(api)),
		gateway.RegisterRevocationServiceHandlerClient(ctx, mux, v1.NewRevocationServiceClient(api)),
		gateway.RegisterSafeModeServiceHandlerClient(ctx, mux, v1.NewSafeModeServiceClient(api)),
		gateway.RegisterRolloutServiceHandlerClient(ctx, mux, v1.NewRolloutServiceClient(api)),
		gateway.RegisterLoadServiceHandlerClient(ctx, mux, v1.NewLoadServiceClient(api)),
		gateway.RegisterMaintenanceServiceHandlerClient(ctx, mux, v1.NewMaintenanceServiceClient(api)),
		gateway.RegisterWhatIfServiceHandlerClient(ctx, mux, v1.NewWhatIfServiceClient(api)),
	)
}

// returnedHeader passes only the age of a stale answer to the client.
func returnedHeader(header string) (string, bool) { return header, header == client.AgeHeader }

// forwardedHeader passes only the cluster id header to the gRPC server. With other
// headers, a client could forge gRPC metadata such as the caller's identity.
func forwardedHeader(header string) (string, bool) {
	return client.ClusterIDKey, strings.EqualFold(header, client.ClusterIDKey)
}

// callPrefix begins the path of every call.
const callPrefix = "/roster.v1."

// requests returns the request message of each call, by the call's path.
var requests = sync.OnceValue(func() map[string]protoreflect.MessageDescriptor {
	var document struct{ Paths map[string]json.RawMessage }
	if err := json.Unmarshal(openAPIDocument, &document); err != nil {
		panic("http: the generated OpenAPI document is no JSON: " + err.Error())
	}
	byPath := map[string]protoreflect.MessageDescriptor{}
	for path := range document.Paths {
		found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(path[1:], "/", ".")))
		if method, ok := found.(protoreflect.MethodDescriptor); ok {
			byPath[path] = method.Input()
		}
	}
	return byPath
})

// noKeysInQuery refuses a call whose result would be wrong without a key in its URL, since the
// gateway reads only the body. It must come after readBodyFirst.
func noKeysInQuery(calls http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if request := requests()[r.URL.Path]; request != nil && r.URL.RawQuery != "" {
			body, _ := io.ReadAll(r.Body) // it is in memory
			r.Body = io.NopCloser(bytes.NewReader(body))
			if key := lostKey(request, r.URL.Query(), body); key != "" {
				refuse(w, http.StatusBadRequest, "invalid_argument", "INVALID", key+" is in the query of the URL, which calls do not read; fix: put it into the JSON body")
				return
			}
		}
		calls.ServeHTTP(w, r)
	})
}

// lostKey returns the first key of a request that is only in the query, or "". An answer
// without stale or page_size is newer or longer than asked for, and so still right.
func lostKey(request protoreflect.MessageDescriptor, query url.Values, body []byte) string {
	harmless := map[protoreflect.Name]bool{"stale": true, "page_size": true}
	var sent map[string]json.RawMessage
	text, _ := textfile.Decode(body) // the gateway reports a wrong body
	_ = json.Unmarshal(text, &sent)
	for key := range sent {
		if field := fieldFor(request, key); field != nil {
			harmless[field.Name()] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(query)) {
		if field := fieldFor(request, strings.ReplaceAll(key, "-", "_")); field != nil && !harmless[field.Name()] {
			return key
		}
	}
	return ""
}

// fieldFor returns the field that a key names, or nil.
func fieldFor(d protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	return cmp.Or(d.Fields().ByJSONName(key), d.Fields().ByTextName(key))
}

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
