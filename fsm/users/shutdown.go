package users

// gaveUp reports whether a host shuts down, and has closed all groups for the rest of its boot.
func (h *host) gaveUp() bool { return h.report.GetGaveUp() }

// takeGivenUp takes all groups from those hosts. They need no fence then. Such a report counts for every
// version of the table, since the agent follows none after it.
func (t *table) takeGivenUp() {
	for _, h := range t.hosts {
		if h.gaveUp() {
			h.incoming, h.routed, h.owned, h.open = set{}, set{}, set{}, set{}
		}
	}
}
