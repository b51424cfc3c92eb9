package view

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestOnlyTheSameEventOfSeveralServicesSharesARow(t *testing.T) {
	event := func(second int64, kind, node, service, why string) *v1.Event {
		at := timestamppb.New(time.Unix(second, 0))
		return reasons.Filled(&v1.Event{Time: at, Kind: kind, Node: node, Service: service, Reason: reasons.Quote(why)})
	}
	const ready, notReady = "service.ready", "service.not_ready"
	imap, jmap := event(0, ready, "a", "imap", ""), event(1, ready, "a", "jmap", "")
	for name, c := range map[string]struct {
		events []*v1.Event
		sizes  []int
	}{
		"around another node": {[]*v1.Event{imap, event(0, ready, "b", "pop3", ""), jmap}, []int{2, 1}},
		"later":               {[]*v1.Event{imap, event(9, ready, "a", "jmap", "")}, []int{1, 1}},
		"another reason":      {[]*v1.Event{imap, event(0, ready, "a", "jmap", "other")}, []int{1, 1}},
		"after its failure":   {[]*v1.Event{imap, event(0, notReady, "a", "jmap", ""), jmap}, []int{1, 1, 1}},
		"after its node's":    {[]*v1.Event{imap, event(0, "node.down", "a", "", ""), jmap}, []int{1, 1, 1}},
	} {
		if got := slice.Map(alikeEvents(c.events), func(row []*v1.Event) int { return len(row) }); !slices.Equal(got, c.sizes) {
			t.Errorf("%s: the rows have %v events", name, got)
		}
	}
	for _, kind := range reasons.EventKinds() {
		rows := alikeEvents([]*v1.Event{event(0, kind, "a", "imap", ""), event(0, kind, "a", "jmap", "")})
		e := foldedEvent(rows[0])
		e.Message.Args["ready"] = "1"
		if len(rows) == 1 && !strings.Contains(EventText(e), "imap and jmap") {
			t.Errorf("the text of %s takes no list: %s", kind, EventText(e))
		}
	}
}
