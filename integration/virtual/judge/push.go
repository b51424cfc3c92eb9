package judge

// Each push arrives once, except during a handover.

func (c *checker) push() {
	type twice string
	type none string
	senders, standby := map[string][]string{}, map[string]bool{}
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		switch i := h.Services["push"]; {
		case !h.Heard || i.State != Works && i.State != Sick:
		case i.Standby:
			standby[h.Store] = true
		default:
			senders[h.Store] = append(senders[h.Store], node)
		}
	}
	for _, store := range c.h.Stores {
		if len(senders[store]) > 1 && !c.excused(ground{Heartbeats, c.since(twice(store))}) {
			c.breaks(RuleMail, "push-twice", "%v send each push", senders[store])
		}
		if len(senders[store]) == 0 && standby[store] && !c.excused(ground{Silence, c.since(none(store))}) {
			c.breaks(RuleMail, "no-push", "no node of store %s sends push, and one stays on standby", store)
		}
	}
}
