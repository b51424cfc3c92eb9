package fakestalwart

// LoseSubscriptions ends all subscriptions silently, as a power cut of Redis's host does. A process of 0.16
// is then deaf for good, but still publishes.
func (s *Store) LoseSubscriptions() { s.publish("subscriptions-lost") }

// principals answers Principal/get from the cache of accounts.
func (p *Process) principals(ids []string) (any, error) {
	all, err := load[objects](p.Store, "objects")
	list := []object{}
	for _, id := range ids {
		if stored := all["x:Account"][id]; stored != nil {
			cached, _ := p.descriptions.LoadOrStore(id, stored.text("description"))
			list = append(list, object{"id": id, "description": cached})
		}
	}
	return map[string]any{"list": list}, err
}

// accountsChanged empties the caches of all processes that hear of it. Logins outlive a new description.
func (p *Process) accountsChanged(a jmapArguments) {
	onlyDescribes := len(a.Create)+len(a.Destroy) == 0
	for _, patch := range a.Update {
		onlyDescribes = onlyDescribes && len(patch) == 1 && patch["description"] != nil
	}
	p.descriptions.Clear()
	p.Store.publish("described")
	if !onlyDescribes {
		p.logins.Clear()
		p.Store.publish("invalidate")
	}
}
