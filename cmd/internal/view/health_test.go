package view_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/view"
	"roster/integration/rig/golden"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

func TestManySparesTakeAFewLines(t *testing.T) {
	works, untried := &v1.ServiceHealth{Grade: health.Good.Proto(), KnownToWork: true}, &v1.ServiceHealth{Grade: health.Good.Proto()}
	var spares []*v1.Spare
	for i := range 200 {
		fault := &v1.Signal{Name: health.IdleCheck, Value: health.False, Detail: fmt.Sprintf("10.0.0.%d cannot reach the store; fix: open its port", i)}
		kinds := [][]*v1.ServiceHealth{{untried}, {works}, {works, untried}, {works, {Grade: health.Impaired.Proto(), Signals: []*v1.Signal{fault}}}}
		spares = append(spares, &v1.Spare{Node: fmt.Sprint("mail-", i), Services: kinds[i%len(kinds)]})
	}
	status := view.Status(terminal, &v1.Status{Spares: spares}, false)
	golden.Compare(t, "testdata/spares.txt", oneScreen(t, status+view.Survive(terminal, &v1.SurviveResponse{Spares: spares})))
}

func TestANodeShowsItsGradesAndEachFaultOnce(t *testing.T) {
	heard := &v1.Signal{Name: health.Heard, Value: health.True}
	fault := &v1.Signal{Name: health.Works, Value: health.False, Detail: "check: no store", ChangeTime: &timestamppb.Timestamp{Seconds: 1e9}}
	golden.Compare(t, "testdata/node-health.txt", view.Node(view.Look{Width: 100}, &v1.GetNodeResponse{Node: &v1.Node{Id: "mail-1"}, Health: []*v1.ServiceHealth{
		{Service: "imap", Grade: health.Impaired.Proto(), Signals: []*v1.Signal{heard, fault}},
		{Service: "pop3", Grade: health.Impaired.Proto(), Signals: []*v1.Signal{heard, fault}},
		{Service: "submission", Grade: health.Good.Proto(), Idle: true, Signals: []*v1.Signal{heard}},
	}}, nil))
}
