package rpc

import (
	"math"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

func TestCompareModelsAgreesWithPlanTopologyAndChangesNothing(t *testing.T) {
	l := serve(t)
	models := v1.NewModelServiceClient(l)
	if _, err := models.CompareModels(t.Context(), &v1.CompareModelsRequest{}); status.Code(err) != codes.NotFound {
		t.Errorf("without nodes: %v", err)
	}
	for _, id := range []string{"n-1", "n-2", "n-3"} {
		l.log.Register(id, "imap", "pop3", "jmap", "webdav", "smtp-inbound", "smtp-outbound")
	}
	l.log.Apply("name: own\npools:\n  - {name: mail, services: [imap, pop3], count: 2}\n")
	l.serves("imap pop3", "mail", "n-1", "n-2")
	l.settle()
	l.stays(func() {
		compared, err := models.CompareModels(t.Context(), &v1.CompareModelsRequest{})
		l.must(err)
		if compared.GetCurrentModel() != "mixed" || len(compared.GetLoad()) > 0 {
			t.Errorf("the current model is %q, and the load %v", compared.GetCurrentModel(), compared.GetLoad())
		}
		for _, m := range compared.GetModels() {
			if fits := m.GetModel() != "service-specific" && m.GetModel() != "geographic"; m.GetFits() != fits {
				t.Errorf("three nodes give %v", m)
			}
			if !m.GetFits() {
				continue
			}
			planned, err := v1.NewTopologyServiceClient(l).PlanTopology(t.Context(), &v1.PlanTopologyRequest{Source: []byte(m.GetSource())})
			l.must(err)
			if !proto.Equal(planned.GetPlan().GetSummary(), m.GetMoves().GetSummary()) || len(planned.GetPlan().GetEnds()) > 0 {
				t.Errorf("%s has %v, and its plan %v", m.GetModel(), m.GetMoves(), planned.GetPlan().GetSummary())
			}
		}
	})
}

func TestCompareModelsRefusesABadLoad(t *testing.T) {
	models := v1.NewModelServiceClient(asks(t))
	good := &v1.ServiceTotal{Service: "imap", Metric: "sessions", Value: 1}
	for place, bad := range map[string]*v1.ServiceTotal{
		"load[1].service":      {Metric: "sessions"},
		"load[1].metric":       {Service: "imap", Metric: "cpu"},
		"load[1].value is -1":  {Service: "jmap", Metric: "sessions", Value: -1},
		"load[1].value is NaN": {Service: "jmap", Metric: "sessions", Value: math.NaN()},
		"load[1] repeats":      good,
	} {
		_, err := models.CompareModels(t.Context(), &v1.CompareModelsRequest{Load: []*v1.ServiceTotal{good, bad}})
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), place) {
			t.Errorf("%s: %v", place, err)
		}
	}
}
