package fsm

import (
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// gRPC codes of refusals, as numbers, because this package must not import
// gRPC. See google/rpc/code.proto.
const (
	codeInvalidArgument    = 3
	codeNotFound           = 5
	codeAlreadyExists      = 6
	codePermissionDenied   = 7
	codeResourceExhausted  = 8
	codeFailedPrecondition = 9
	codeAborted            = 10
	codeOutOfRange         = 11
	codeInternal           = 13
)

// refused returns the result of a refused command. The arguments are those of
// reasons.New.
func refused(code uint32, reason string, args ...string) *storev1.Result {
	return &storev1.Result{Refusal: &storev1.Refusal{Code: code, Reason: reasons.New(reason, args...)}}
}

// malformed returns a refusal for a command that is malformed and can never
// succeed. The text is only for the caller. It is not stored, because other
// builds may have another wording.
func malformed(code uint32, reason string, err error) *storev1.Result {
	return &storev1.Result{Refusal: &storev1.Refusal{Code: code, Reason: &v1.Reason{Code: reason, Text: err.Error()}}}
}

// invalid returns the refusal for a command with an invalid argument.
func invalid(err error) *storev1.Result { return malformed(codeInvalidArgument, reasons.Invalid, err) }

func noNode(id string) *storev1.Result {
	return refused(codeNotFound, reasons.NoNode, "node", clip(id))
}

// complete sets the fields that every result has. It does not change a repeated
// result.
func (c *core) complete(r *storev1.Result) *storev1.Result {
	if !r.GetRepeated() {
		r.Index, r.Epoch, r.Revision = c.index, c.cluster.GetEpoch(), c.revision()
	}
	return r
}
