package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"roster/fsm/canonical"
	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// requestKey identifies a request: the caller and its request id.
type requestKey struct {
	caller string
	id     uuid.UUID
}

func keyOf(r *storev1.RequestRecord) requestKey {
	id, _ := parseRequestID(r.GetRequestId(), Schema)
	return requestKey{r.GetCaller(), id}
}

// maxRequestIDAhead is how far the time in a request id may be ahead of the cluster's time.
// Without this limit, trimRequests could remember an id from the far future, and all new
// ids of that caller would be refused as too old.
const maxRequestIDAhead = 24 * time.Hour

// parseRequestID reads a UUID (RFC 9562) in its usual form. Before schema 3 it must be a UUIDv7.
func parseRequestID(s string, rules uint32) (uuid.UUID, error) {
	id, err := uuid.Parse(s)
	if err != nil || len(s) != 36 { // Parse also accepts forms of other lengths.
		return id, fmt.Errorf("request id %.40q is not a UUID", s)
	}
	if rules < schema.Third && !hasTime(id) {
		return id, fmt.Errorf("request id %q is not a UUIDv7; let the client make it", s)
	}
	return id, nil
}

// hasTime reports whether an id begins with its time. Only then can the cluster tell a new id from
// one whose result was deleted.
func hasTime(id uuid.UUID) bool { return id.Version() == 7 && id.Variant() == uuid.RFC4122 }

// lookupRequest finds the earlier result of a request. If it returns a result, the
// command must not be applied. If it returns a zero key, the result must not be
// stored.
func (d *draft) lookupRequest(env *storev1.Envelope) (requestKey, []byte, *storev1.Result) {
	if env.GetRequestId() == "" || d.cluster == nil {
		return requestKey{}, nil, nil
	}
	id, err := parseRequestID(env.GetRequestId(), env.GetSchema())
	if err != nil {
		return requestKey{}, nil, refused(codeInvalidArgument, reasons.RequestIDInvalid, "id", clip(env.GetRequestId()))
	}
	key := requestKey{env.GetCaller(), id}
	digest := digestCommand(env.GetCommand())
	record := cmp.Or(d.recorded[key], d.seen[key])
	switch {
	case record == nil:
		return key, digest, refuseNewID(env.GetRequestId(), id, d.evicted.get(key.caller), d.now())
	case !bytes.Equal(record.GetDigest(), digest):
		return key, nil, refused(codeAlreadyExists, reasons.RequestIDReused, "id", env.GetRequestId())
	}
	again := proto.CloneOf(record.GetResult())
	again.Repeated = true
	return key, nil, again
}

// refuseNewID checks a request id that has no stored result. It returns a refusal if the
// result may have been deleted, or if the id is from the far future. text is the id as the
// caller wrote it.
func refuseNewID(text string, id uuid.UUID, evicted *evictedID, now time.Time) *storev1.Result {
	if !hasTime(id) {
		return nil
	}
	if evicted != nil && id.String() <= evicted.id {
		return refused(codeOutOfRange, reasons.RequestIDTooOld, "id", text)
	}
	if time.Unix(id.Time().UnixTime()).Sub(now) > maxRequestIDAhead {
		return refused(codeInvalidArgument, reasons.RequestIDAhead, "id", text, "time", reasons.Time(now))
	}
	return nil
}

func (d *draft) recordRequest(key requestKey, digest []byte, result *storev1.Result) {
	record := &storev1.RequestRecord{Caller: key.caller, RequestId: key.id.String(), Digest: digest, Result: result}
	d.recorded[key] = record
	d.requests.push(record)
}

// trimRequests deletes the oldest results. It remembers the newest deleted UUIDv7
// of each caller, so that older requests are refused and not applied again.
func (d *draft) trimRequests() {
	for d.requests.len() > d.limits.requests {
		oldest := d.requests.at(0)
		d.requests.pop()
		d.trimmed = append(d.trimmed, oldest)
		if !hasTime(keyOf(oldest).id) {
			continue
		}
		if e := d.evicted.get(oldest.GetCaller()); e == nil || oldest.GetRequestId() > e.id {
			d.evicted.put(&evictedID{oldest.GetCaller(), oldest.GetRequestId()})
		}
	}
}

// StoredResult returns the result of a caller's request. It returns nil if the
// request was never applied, or if its result is no longer stored. It searches
// all stored results, newest first, so callers should use it rarely.
func (s *State) StoredResult(caller, requestID string) *storev1.Result {
	id, err := parseRequestID(requestID, s.cluster.GetSchema())
	if err != nil {
		return nil
	}
	return s.findRequest(caller, id.String()).GetResult()
}

func (s *State) findRequest(caller, id string) *storev1.RequestRecord {
	for i := s.requests.len() - 1; i >= 0; i-- {
		if r := s.requests.at(i); r.GetRequestId() == id && r.GetCaller() == caller {
			return r
		}
	}
	return nil
}

// CheckRequestID returns the refusal that a command would get because of its
// request id, or nil. Callers use it before work that they cannot undo. Apply
// makes the final decision, because the state may change in between.
func (s *State) CheckRequestID(caller, requestID string, command *storev1.Command, now time.Time) *storev1.Refusal {
	id, err := parseRequestID(requestID, s.cluster.GetSchema())
	if err != nil {
		return refused(codeInvalidArgument, reasons.RequestIDInvalid, "id", clip(requestID)).GetRefusal()
	}
	switch record := s.findRequest(caller, id.String()); {
	case record == nil:
		return refuseNewID(requestID, id, tableEvicted.find(s.db.Txn(false), caller), now).GetRefusal()
	case !bytes.Equal(record.GetDigest(), digestCommand(command)):
		return refused(codeAlreadyExists, reasons.RequestIDReused, "id", requestID).GetRefusal()
	}
	return nil
}

// digestCommand returns a hash of a command. It shows whether two requests with
// the same id are the same request.
func digestCommand(c *storev1.Command) []byte {
	sum := sha256.Sum256(canonical.Append(make([]byte, 0, 128), c.ProtoReflect()))
	return sum[:]
}
