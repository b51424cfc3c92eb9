package fsm

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestOneCallerCannotFillATable(t *testing.T) {
	const share = 2
	low := standardLimits
	low.freezes, low.tokens, low.renderers, low.verifiers = share, share, share, share
	for name, row := range map[string]func(n int) proto.Message{
		"freezes":   func(n int) proto.Message { return freezeOf(fmt.Sprint("f", n), "all", time.Hour) },
		"tokens":    func(n int) proto.Message { return tokenFor(v1.TokenKind_TOKEN_KIND_AGENT, byte(n), 1) },
		"renderers": func(n int) proto.Message { return &storev1.ReportRenderer{Name: fmt.Sprint("lb-", n)} },
		"verifiers": func(n int) proto.Message { return failedRound(fmt.Sprint("office-", n), "node-1", 1) },
	} {
		for schema, callers := range map[uint32]int{schema.Fourth: 1, schema.Fifth: sharesInTable} {
			t.Run(fmt.Sprintf("%s with schema %d", name, schema), func(t *testing.T) {
				b, rows := initialisedWith(t, low), 0
				b.schema = schema
				add := func(caller int) (refusal string) {
					rows++
					env := b.envelope(row(rows))
					env.Caller = fmt.Sprint("roster://example/admin/user-", caller)
					return b.send(env).GetRefusal().GetReason().GetCode()
				}
				for caller := range callers {
					for range share {
						if refusal := add(caller); refusal != "" {
							t.Fatalf("caller %d is refused within its share: %s", caller, refusal)
						}
					}
					if refusal := add(caller); refusal != reasons.Full {
						t.Fatalf("beyond its share, caller %d gets %q", caller, refusal)
					}
				}
				if refusal := add(callers); refusal != reasons.Full {
					t.Errorf("in a full table, a further caller gets %q", refusal)
				}
				if err := newMachine(low).Restore(bytes.NewReader(snapshotOf(t, b.m))); err != nil {
					t.Errorf("the full table is not restored: %v", err)
				}
			})
		}
	}
}
