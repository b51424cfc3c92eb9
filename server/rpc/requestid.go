package rpc

import (
	"encoding/binary"
	"time"

	"github.com/google/uuid"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// writeRequest is a request that can have a request id.
type writeRequest interface {
	proto.Message
	GetRequestId() string
}

// fillRequestIDs gives each write in a request an id if it has none, and reports whether it did.
// So handlers always have one, and the member can repeat the write after a change of the leader.
// now is the cluster's time.
func fillRequestIDs(request any, now time.Time) (filled bool) {
	if batch, ok := request.(*v1.UpdateNodesRequest); ok {
		for _, update := range batch.GetUpdates() {
			filled = fillRequestIDs(update, now) || filled
		}
	}
	if w, ok := request.(writeRequest); ok && w.GetRequestId() == "" {
		m := w.ProtoReflect()
		m.Set(m.Descriptor().Fields().ByName("request_id"), protoreflect.ValueOfString(newRequestID(now)))
		return true
	}
	return filled
}

// newRequestID returns a UUIDv7, which the members of all schemas accept.
func newRequestID(now time.Time) string {
	id := uuid.New()
	binary.BigEndian.PutUint64(id[:], uint64(max(0, now.UnixMilli()))<<16|0x7000|uint64(id[7]))
	return id.String()
}

// withoutRequestID replaces the advice to repeat a write, for a caller who has sent no id.
func withoutRequestID(err error) error {
	if !rpcerror.Is(err, rpcerror.UnknownOutcome) {
		return err
	}
	return rpcerror.New(codes.Unavailable, rpcerror.UnknownOutcome,
		"the leader was lost in the middle: the change may or may not have happened; it had no request_id, so look before you send it again")
}
