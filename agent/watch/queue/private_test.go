package queue

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoCutOfAReasonLeavesAPieceOfAnAddress(t *testing.T) {
	for before := range mostText {
		reason := strings.Repeat(".", before) + " 450 <QQQQQQ@example.org>: " + strings.Repeat(".", mostText)
		line := fmt.Sprintf(`{"queue_name":"deferred","recipients":[{"address":"a@example.org","delay_reason":%q}]}`, reason)
		l, err := readListing(strings.NewReader(line))
		if got := l.summary().String(); err != nil || strings.Contains(got, "QQ") {
			t.Fatal(got, err)
		}
	}
}
