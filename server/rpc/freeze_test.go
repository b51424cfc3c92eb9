package rpc

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"

	"roster/integration/rig/fixture"
)

func (l *testAPI) freeze(scope string, lasts time.Duration) *v1.Freeze {
	l.t.Helper()
	answer, err := l.freezes().CreateFreeze(l.t.Context(), &v1.CreateFreezeRequest{
		RequestId: l.RequestID(), Scope: scope, Duration: durationpb.New(lasts), Reason: "storage is moved",
	})
	l.must(err)
	return answer.GetFreeze()
}

func (l *testAPI) frozen() []string {
	l.t.Helper()
	answer, err := l.freezes().ListFreezes(l.t.Context(), &v1.ListFreezesRequest{})
	l.must(err)
	var scopes []string
	for _, f := range answer.GetFreezes() {
		scopes = append(scopes, f.GetScope())
	}
	return scopes
}

func TestAFreezeIsMadeOnceUnderItsRequestAndEndsByTheLeadersTime(t *testing.T) {
	l := serve(t)
	l.log.Ahead(time.Hour)
	request := &v1.CreateFreezeRequest{RequestId: l.RequestID(), Duration: durationpb.New(2 * time.Hour), Reason: "storage is moved"}
	first, err := l.freezes().CreateFreeze(t.Context(), request)
	l.must(err)
	f := first.GetFreeze()
	if f.GetScope() != "all" || f.GetId() == "" || f.GetActor() == "" || f.GetExpireTime().AsTime().Sub(f.GetCreateTime().AsTime()) != 2*time.Hour {
		t.Errorf("the freeze: %v", f)
	}
	request.RequestId = strings.ToUpper(request.GetRequestId()) // the same id
	again, err := l.freezes().CreateFreeze(t.Context(), request)
	if err != nil || !proto.Equal(first, again) || fmt.Sprint(l.frozen()) != "[all]" {
		t.Errorf("sent again: %v, %v", again, err)
	}
	l.log.Ahead(4 * time.Hour)
	l.log.Register("n-1", "imap") // this event has the leader's later time
	if got := l.frozen(); len(got) != 0 {
		t.Errorf("after its time: %v", got)
	}
}

func TestFreezesEndByTheirIDOrAllOfAScope(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	one := l.freeze("", time.Hour)
	l.freeze("all", time.Hour)
	l.freeze("all", 2*time.Hour)
	l.freeze("node:n-1", time.Hour)
	end := func(id, scope string) (uint32, error) {
		answer, err := l.freezes().DeleteFreeze(t.Context(), &v1.DeleteFreezeRequest{RequestId: l.RequestID(), Id: id, Scope: scope})
		return answer.GetEnded(), err
	}
	if n, err := end(one.GetId(), ""); n != 1 || err != nil {
		t.Errorf("by id: %d ended, %v", n, err)
	}
	if n, err := end("", "all"); n != 2 || err != nil || fmt.Sprint(l.frozen()) != "[node:n-1]" {
		t.Errorf("by scope: %d ended, %v; left %v", n, err, l.frozen())
	}
	l.stays(func() {
		_, err := end("", "all")
		l.refuse(err, want{codes.NotFound, "NO_SUCH_FREEZE", "roster freeze list"})
		_, err = end("f-1", "")
		l.refuse(err, want{codes.NotFound, "NO_SUCH_FREEZE", "roster freeze list"})
		_, err = end("", "")
		l.refuse(err, want{codes.InvalidArgument, "INVALID", "by its scope"})
		_, err = end("f-1", "all")
		l.refuse(err, want{codes.InvalidArgument, "INVALID", "one of them"})
		_, err = end("", "rack:7")
		l.refuse(err, want{codes.NotFound, "NO_SUCH_FREEZE", "rack:7"})
	})
}

// Two regions have a zone 1. The error must list both zones, and freeze and simulate
// must accept the same names.
func TestAZoneThatTwoRegionsHaveIsNamedWithItsRegion(t *testing.T) {
	l := serve(t)
	for node, region := range map[string]string{"eu-1": "eu", "us-1": "us"} {
		claims := fixture.Claims("imap")
		claims.Region, claims.Zone = region, "1"
		l.log.RegisterAs(node, fixture.Instance(node), claims)
	}
	freeze := func(scope string) error {
		_, err := l.freezes().CreateFreeze(t.Context(), &v1.CreateFreezeRequest{RequestId: l.RequestID(), Scope: scope, Duration: durationpb.New(time.Hour), Reason: "power test"})
		return err
	}
	simulate := func(scope string) error {
		_, err := l.whatIf().Simulate(t.Context(), &v1.SimulateRequest{Fail: []string{scope}})
		return err
	}
	l.log.Apply(onlyIMAP)
	for _, ask := range []func(string) error{freeze, simulate} {
		l.refuse(ask("zone:1"), want{codes.InvalidArgument, "INVALID", "zone:eu/1 or zone:us/1"})
		l.must(ask("zone:eu/1"))
	}
	if got := l.frozen(); !slices.Equal(got, []string{"zone:eu/1"}) {
		t.Errorf("frozen: %q", got)
	}
}

func TestAFreezeThatWouldFreezeNothingOrForEverIsRefused(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	call := func(change func(*v1.CreateFreezeRequest)) error {
		r := &v1.CreateFreezeRequest{RequestId: l.RequestID(), Duration: durationpb.New(time.Hour), Reason: "storage is moved"}
		change(r)
		_, err := l.freezes().CreateFreeze(t.Context(), r)
		return err
	}
	l.stays(func() {
		for _, scope := range []string{"rack:7", "node", "node:", ":n-1", "everything", "ALL"} {
			l.refuse(call(func(r *v1.CreateFreezeRequest) { r.Scope = scope }), want{codes.InvalidArgument, "INVALID", "node:ID"})
		}
		for _, scope := range []string{"node:n-9", "pool:imap", "service:jmap", "region:b", "zone:b1"} {
			l.refuse(call(func(r *v1.CreateFreezeRequest) { r.Scope = scope }), want{codes.InvalidArgument, "INVALID", fmt.Sprintf("%q", scope)})
		}
		for _, d := range []time.Duration{0, -time.Second, time.Millisecond, 31 * 24 * time.Hour} {
			l.refuse(call(func(r *v1.CreateFreezeRequest) { r.Duration = durationpb.New(d) }), want{codes.InvalidArgument, "INVALID", "from 1s to 720h"})
		}
		l.refuse(call(func(r *v1.CreateFreezeRequest) { r.Duration = nil }), want{codes.InvalidArgument, "INVALID", "--for 2h"})
		l.refuse(call(func(r *v1.CreateFreezeRequest) { r.Reason = " " }), want{codes.InvalidArgument, "INVALID", "--reason"})
	})
}
