package fsm

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// requestKey identifies a request: the caller and its request id.
type requestKey struct {
	caller string
	id     [16]byte
}

func keyOf(r *storev1.RequestRecord) requestKey {
	id, _ := parseRequestID(r.GetRequestId())
	return requestKey{r.GetCaller(), id}
}

// aheadOfTime is how far the time in a request id may be ahead of the cluster's
// time. After an id from the far future was evicted, every later id of the same
// caller would be refused as too old.
const aheadOfTime = 24 * time.Hour

// parseRequestID reads a UUIDv7 (RFC 9562) in its usual form.
func parseRequestID(s string) (id [16]byte, err error) {
	plain := strings.ReplaceAll(s, "-", "")
	if len(s) != 36 || len(plain) != 32 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return id, fmt.Errorf("request id %.40q is not a UUID", s)
	}
	if _, err := hex.Decode(id[:], []byte(plain)); err != nil {
		return id, fmt.Errorf("request id %.40q is not a UUID", s)
	}
	if id[6]>>4 != 7 || id[8]>>6 != 2 {
		return id, fmt.Errorf("request id %q is not a UUIDv7; let the client make it", s)
	}
	return id, nil
}

// formatRequestID returns a request id in lower case.
func formatRequestID(id [16]byte) string {
	h := hex.EncodeToString(id[:])
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// requestTime returns the time at the start of a UUIDv7, in milliseconds.
func requestTime(id [16]byte) time.Time {
	var ms int64
	for _, b := range id[:6] {
		ms = ms<<8 | int64(b)
	}
	return time.UnixMilli(ms)
}

// lookup finds the earlier result of a request. If it returns a result, the
// command must not be applied. If it returns a zero key, the result must not be
// stored.
func (d *draft) lookup(env *storev1.Envelope) (requestKey, []byte, *storev1.Result) {
	if env.GetRequestId() == "" || d.cluster == nil {
		return requestKey{}, nil, nil
	}
	id, err := parseRequestID(env.GetRequestId())
	if err != nil {
		return requestKey{}, nil, refused(codeInvalidArgument, reasons.RequestIDInvalid, "id", clip(env.GetRequestId()))
	}
	key := requestKey{env.GetCaller(), id}
	digest := digestCommand(env.GetCommand())
	record := d.recorded[key]
	record = cmp.Or(record, d.seen[key])
	if record != nil {
		if !bytes.Equal(record.GetDigest(), digest) {
			return key, nil, reusedID(env.GetRequestId())
		}
		again := proto.CloneOf(record.GetResult())
		again.Repeated = true
		return key, nil, again
	}
	if evicted := d.evicted.get(key.caller); evicted != nil && formatRequestID(id) <= evicted.id {
		return key, nil, tooOldID(env.GetRequestId())
	}
	if requestTime(id).Sub(env.GetTime().AsTime()) > aheadOfTime {
		return key, nil, aheadID(env.GetRequestId(), env.GetTime().AsTime())
	}
	return key, digest, nil
}

func reusedID(id string) *storev1.Result {
	return refused(codeAlreadyExists, reasons.RequestIDReused, "id", id)
}

func tooOldID(id string) *storev1.Result {
	return refused(codeOutOfRange, reasons.RequestIDTooOld, "id", id)
}

func aheadID(id string, now time.Time) *storev1.Result {
	return refused(codeInvalidArgument, reasons.RequestIDAhead, "id", id, "time", reasons.Time(now))
}

func (d *draft) record(key requestKey, digest []byte, result *storev1.Result) {
	record := &storev1.RequestRecord{Caller: key.caller, RequestId: formatRequestID(key.id), Digest: digest, Result: result}
	d.recorded[key] = record
	d.requests.push(record)
}

// trimRequests deletes the oldest results. It remembers the newest deleted id
// of each caller, so that older requests are refused and not applied again.
func (d *draft) trimRequests() {
	for d.requests.len() > d.limits.requests {
		oldest := d.requests.at(0)
		d.requests.pop()
		d.forgotten = append(d.forgotten, oldest)
		if e := d.evicted.get(oldest.GetCaller()); e == nil || oldest.GetRequestId() > e.id {
			d.evicted.put(&evictedID{oldest.GetCaller(), oldest.GetRequestId()})
		}
	}
}

// StoredResult returns the result of a caller's request. It returns nil if the
// request was never applied, or if its result is no longer stored. It searches
// all stored results, newest first, so callers should use it rarely.
func (s *State) StoredResult(caller, requestID string) *storev1.Result {
	parsed, err := parseRequestID(requestID)
	if err != nil {
		return nil
	}
	id := formatRequestID(parsed)
	for i := s.requests.len() - 1; i >= 0; i-- {
		if r := s.requests.at(i); r.GetRequestId() == id && r.GetCaller() == caller {
			return r.GetResult()
		}
	}
	return nil
}

// CheckRequestID returns the refusal that a command would get because of its
// request id, or nil. Callers use it before work that they cannot undo. Apply
// makes the final decision, because the state may change in between.
func (s *State) CheckRequestID(caller, requestID string, command *storev1.Command, now time.Time) *storev1.Refusal {
	id, err := parseRequestID(requestID)
	if err != nil {
		return refused(codeInvalidArgument, reasons.RequestIDInvalid, "id", clip(requestID)).GetRefusal()
	}
	written := formatRequestID(id)
	for i := s.requests.len() - 1; i >= 0; i-- {
		if r := s.requests.at(i); r.GetRequestId() == written && r.GetCaller() == caller {
			if bytes.Equal(r.GetDigest(), digestCommand(command)) {
				return nil
			}
			return reusedID(requestID).GetRefusal()
		}
	}
	newest, _ := must(s.db.Txn(false).First(tableEvicted.name, byID, caller)).(*evictedID)
	if newest != nil && written <= newest.id {
		return tooOldID(requestID).GetRefusal()
	}
	if requestTime(id).Sub(now) > aheadOfTime {
		return aheadID(requestID, now).GetRefusal()
	}
	return nil
}
