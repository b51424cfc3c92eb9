package queue

import "testing"

func TestEachSettingThatKeepsMailIsNamed(t *testing.T) {
	stays := countStays([]entry{{id: "a1"}, {id: "a2"}, {id: "b1"}}, func(e entry) *Stay { return &Stay{Cause: TLS, Detail: e.id[:1]} })
	if len(stays) != 1 || stays[0].GetMessages() != 3 || stays[0].GetDetail() != "a or b" {
		t.Errorf("the stays are %v", stays)
	}
}
