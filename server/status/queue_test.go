package status

import (
	"slices"
	"testing"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMessageThatAnotherNodeMayHaveIsNamedWithoutADrain(t *testing.T) {
	log := serving(t)
	report(log, "n-1", func(r *storev1.ReportNode) {
		stay := &v1.QueueStay{Cause: "unconfirmed", Detail: "n-2", Messages: 1, Ids: []string{"A1"}}
		r.Daemons = []*v1.DaemonReport{{Name: "postfix", Queue: &v1.QueueSummary{Messages: 1, Held: 1, Unconfirmed: []*v1.QueueStay{stay}}}}
	})
	sentences := of(log.Machine.State()).GetSentences()
	if !slices.ContainsFunc(sentences, func(r *v1.Reason) bool { return r.GetCode() == reasons.QueueStays && r.GetArgs()["ids"] == "A1" }) {
		t.Error(reasons.Keys(sentences))
	}
}
