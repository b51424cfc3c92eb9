package rollout

// nodeSets has sets of node ids, for example one for each pool.
type nodeSets map[string]map[string]bool

func (s nodeSets) add(key, node string) {
	if s[key] == nil {
		s[key] = map[string]bool{}
	}
	s[key][node] = true
}
