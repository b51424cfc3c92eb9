package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/command"
	"roster/internal/diagnosis"
	"roster/internal/diagnosis/redact"
	v1 "roster/proto/roster/v1"
)

// pushEvery is the pause between two runs of the command while the daemon still works on the last one.
const pushEvery = 10 * time.Second

// commandCarrier runs the command `move_queue`, which makes the daemon deliver its queue.
type commandCarrier struct {
	runner command.Runner
	argv   []string

	// pushed is when the command last ran. answer is the last error of a delivery to the target
	// since least messages were left.
	pushed time.Time
	least  uint32
	answer string
	// refused counts the rounds in a row in which the target refused all messages.
	refused int
}

func (c *commandCarrier) close() {}

func (c *commandCarrier) push(ctx context.Context, m *move, t turn) error {
	order := t.order
	if m.least != c.least {
		c.least, c.refused, c.answer = m.least, 0, ""
	}
	c.answer = cmp.Or(lastError(t.listing, order.GetHost()+"["), c.answer)
	if m.answer = diagnosis.Plain(c.answer); t.listing.count(isActive) > 0 && time.Since(c.pushed) < pushEvery {
		return nil
	}
	// The errors that the first push finds are those of earlier attempts.
	if inARow(&c.refused, !c.pushed.IsZero() && refusesAll(t.listing, order)) {
		m.progress.RelayRefused = true
		return errors.New(c.answer)
	}
	c.pushed, c.runner.Within = time.Now(), patience
	return c.runner.Run(ctx, c.argv, "ROSTER_TO_NODE="+order.GetTo(), "ROSTER_TO_HOST="+order.GetHost(),
		fmt.Sprint("ROSTER_TO_PORT=", order.GetPort()), "ROSTER_KEEP_HELD="+strconv.FormatBool(order.GetKeepHeld()))
}

var recipient = regexp.MustCompile(`<([^<>]*@[^<>]*|` + redact.Removed + `)>:? `)

// lastError returns the most frequent error of deferred messages that has a text in it. It leaves
// out the recipient, so that the progress of a move does not change with each message.
func lastError(l listing, text string) (most string) {
	counts := make(map[string]int)
	for _, e := range l.entries {
		for _, reason := range e.reasons {
			if !e.deferred || reason == "" || !strings.Contains(reason, text) {
				continue
			}
			reason = recipient.ReplaceAllString(reason, "")
			if counts[reason]++; counts[reason] > counts[most] {
				most = reason
			}
		}
	}
	return most
}

var relayDenied = regexp.MustCompile(`(?i)(said|refused to talk to me): [45]\d\d.*(relay|access denied|authentication required)`)

// refusesAll reports whether the target has refused to relay each deferred message.
func refusesAll(l listing, order *v1.QueueMove) bool {
	refused := func(e entry) bool {
		for _, reason := range e.reasons {
			if e.deferred && strings.Contains(reason, "host "+order.GetHost()+"[") && relayDenied.MatchString(reason) {
				return true
			}
		}
		return false
	}
	return l.count(refused) > 0 && l.count(refused) == l.count(isDeferred)
}
