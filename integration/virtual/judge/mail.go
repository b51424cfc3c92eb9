package judge

import (
	"maps"
	"slices"
)

// No accepted message is lost, doubled or left behind.

type mailState struct{ messages map[int]*message }

type message struct {
	node   string
	copies int
	// interrupted counts the faults that ended a daemon before it was confirmed.
	interrupted int
	// forced is true if the operator has given up a queue that had it.
	forced bool
}

func (c *checker) mail(f Fact) {
	m := c.messages[f.Message]
	switch f.Kind {
	case Accepted:
		c.tally.Cases[RuleMail]++
		c.messages[f.Message] = &message{node: f.Node}
	case Excused:
		if f.Excuse == Forced {
			m.forced = true
		} else {
			m.interrupted++
		}
	case Delivered:
		m.copies++
		if m.copies > 1 && !c.excused(c.given(SecondCopy, m.copies <= 1+m.interrupted), c.given(Forced, m.forced)) {
			c.breaks(RuleMail, "doubled", "message %d of %s is delivered twice", f.Message, m.node)
		}
	case Stranded:
		forWork := f.What == "daemon-stopped" || f.What == "host-granted"
		if forWork && c.excused(c.keepsMail(f.Node), c.given(KeptMail, f.KeepsMail)) {
			return
		}
		c.breaks(RuleMail, "left-behind/"+f.What, "message %d is still in the queue of %s", f.Message, m.node)
	}
}

// keepsMail returns the ground on which mail may wait on a host during its work. Each observation renews it.
func (c *checker) keepsMail(node string) ground {
	h := c.look.Hosts[node]
	hasOldSet := !h.Heard || h.Unconfirmed
	stillHasOrder := hasOldSet && c.holdsNow(c.while(KeptMail, node, false))
	return c.while(KeptMail, node, h.KeepsMail || stillHasOrder)
}

// undelivered judges the messages at the end.
func (c *checker) undelivered() {
	for _, number := range slices.Sorted(maps.Keys(c.messages)) {
		if m := c.messages[number]; m.copies == 0 && !c.excused(c.given(Forced, m.forced)) {
			c.breaks(RuleMail, "lost", "message %d of %s was never delivered", number, m.node)
		}
	}
}
