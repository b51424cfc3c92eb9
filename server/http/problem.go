package http

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/proto/readable"
	"roster/proto/spelling"
	"roster/server/rpc/rpcerror"
)

// problemBody is the body of the answer to a failed call.
type problemBody struct {
	// Code is gRPC's code in lower case, for example `not_found`.
	Code string `json:"code"`
	// Reason is the same machine-readable code as on the gRPC port. See docs/reference/api.md.
	Reason string `json:"reason"`
	// Message is a sentence that says what is wrong and how to fix it.
	Message string `json:"message"`
	// Args has the arguments of the reason, if it has any.
	Args map[string]string `json:"args,omitempty"`
}

// refuse answers a request that never reached the API.
func refuse(w http.ResponseWriter, status int, code, reason, message string) {
	writeJSON(w, status, problemBody{Code: code, Reason: reason, Message: message})
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	_ = e.Encode(body) // it fails only if the caller has gone
}

// writeError answers with the error of the gRPC server.
func writeError(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, _ *http.Request, err error) {
	s := status.Convert(err)
	writeJSON(w, runtime.HTTPStatusFromCode(s.Code()), bodyOf(s))
}

func bodyOf(s *status.Status) problemBody {
	code := rpcerror.CodeWord(s.Code())
	return problemBody{
		Code:    code,
		Reason:  cmp.Or(client.Reason(s.Err()), strings.ToUpper(code)),
		Message: s.Message(),
		Args:    client.Arguments(s.Err()),
	}
}

// writeRoutingError answers a request that matches no API method.
func writeRoutingError(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, r *http.Request, code int) {
	if code == http.StatusNotFound {
		fix := "choose one from /openapi.json"
		if near, ok := spelling.Nearest(readable.Clip(r.URL.Path, 200), slices.Sorted(maps.Keys(requests()))); ok {
			fix = "call " + near
		}
		refuse(w, code, "not_found", "NO_SUCH_CALL", "there is no call "+r.URL.Path+"; fix: "+fix)
		return
	}
	refuse(w, code, "invalid_argument", "INVALID", http.StatusText(code))
}
