package view

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/table"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestLongTextsFitATerminalAndLoseNothing(t *testing.T) {
	const command = "`roster node retry mail-1`"
	long := strings.Repeat("the store is silent; run "+command+" ", 5)
	events := []*v1.Event{{Index: 123456, Time: timestamppb.Now(), Kind: "maintenance.node_failed", Actor: "agent/mail-1.fra.mail.example.net", Message: reasons.Quote(long)}}
	node := &v1.Node{
		Id: "mail-1", HostFreeze: long,
		Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{
			Name: "smtp-inbound", Driver: "stalwart", Daemon: "stalwart", ChangeMode: v1.ChangeMode_CHANGE_MODE_RESTART,
			Endpoints: []*v1.Endpoint{{Host: "192.0.2.1", Port: 25}, {Host: "192.0.2.1", Port: 465}},
		}}},
		Reports: []*v1.ServiceReport{{Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_FAILING, Detail: long}},
	}
	check := &filev1.AgentCheck{Node: "mail-1"}
	for name, draw := range map[string]func(Look) string{
		"event list":  func(l Look) string { return Events(l, events) },
		"event watch": func(l Look) string { return EventLines(l, events) },
		"node get":    func(l Look) string { return Node(l, &v1.GetNodeResponse{Node: node}, nil) },
		"agent check": func(l Look) string { return AgentCheck(l, check, v1.AgentMode_AGENT_MODE_OBSERVE) },
	} {
		whole, terminal := draw(Look{Width: 1000}), draw(Look{Width: 100})
		for line := range strings.SplitSeq(terminal, "\n") {
			if table.Width(line) > 100 || strings.Count(line, "`")%2 != 0 {
				t.Errorf("%s: too wide, or a command is broken: %s", name, line)
			}
		}
		for word := range strings.FieldsSeq(whole) {
			if strings.Count(terminal, word) < strings.Count(whole, word) {
				t.Errorf("%s loses %q", name, word)
			}
		}
	}
}
