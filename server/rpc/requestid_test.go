package rpc

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

// emptyWrites fills each list of writes in a request with one, and returns all writes in it.
func emptyWrites(m protoreflect.Message) (writes []writeRequest) {
	if w, ok := m.Interface().(writeRequest); ok {
		writes = append(writes, w)
	}
	for i := range m.Descriptor().Fields().Len() {
		if f := m.Descriptor().Fields().Get(i); f.IsList() && f.Message() != nil && f.Message().Fields().ByName("request_id") != nil {
			writes = append(writes, emptyWrites(m.Mutable(f).List().AppendMutable().Message())...)
		}
	}
	return writes
}

func TestEveryWriteWithoutARequestIDGetsOneOfItsOwn(t *testing.T) {
	now, seen := time.UnixMilli(1_900_000_000_123), map[uuid.UUID]bool{}
	protoregistry.GlobalTypes.RangeMessages(func(kind protoreflect.MessageType) bool {
		if kind.Descriptor().ParentFile().Package() != "roster.v1" || !strings.HasSuffix(string(kind.Descriptor().Name()), "Request") {
			return true
		}
		request := kind.New()
		writes := emptyWrites(request)
		fillRequestIDs(request.Interface(), now)
		for _, w := range writes {
			id, err := uuid.Parse(w.GetRequestId())
			if err != nil || seen[id] || id.Version() != 7 || id.Variant() != uuid.RFC4122 || !time.Unix(id.Time().UnixTime()).Equal(now) {
				t.Errorf("%s has the id %q", kind.Descriptor().Name(), w.GetRequestId())
			}
			seen[id] = true
		}
		return true
	})
	if len(seen) < 30 {
		t.Errorf("only %d writes were found", len(seen))
	}
}

func TestOnlyAWriteWithARequestIDIsDoneOnce(t *testing.T) {
	for id, want := range map[string]int{"": 2, uuid.NewString(): 1, uuid.Must(uuid.NewV7()).String(): 1} {
		l := serve(t)
		for range 2 {
			_, err := l.freezes().CreateFreeze(t.Context(), &v1.CreateFreezeRequest{RequestId: id, Duration: durationpb.New(time.Hour), Reason: "works"})
			l.must(err)
		}
		if got := l.frozen(); len(got) != want {
			t.Errorf("the id %q, sent twice, made the freezes %v", id, got)
		}
	}
}
