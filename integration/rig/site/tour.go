package site

// Tour returns a walk that has each ordered pair of names exactly once as neighbours.
// It always exists, since it is a round trip over all edges of a complete directed
// graph.
func Tour(names ...string) []string {
	left := map[string][]string{}
	for _, from := range names {
		for _, to := range names {
			if from != to {
				left[from] = append(left[from], to)
			}
		}
	}
	var walk, stack []string
	stack = append(stack, names[0])
	for len(stack) > 0 {
		at := stack[len(stack)-1]
		if next := left[at]; len(next) > 0 {
			left[at] = next[1:]
			stack = append(stack, next[0])
			continue
		}
		walk = append(walk, at)
		stack = stack[:len(stack)-1]
	}
	for i, j := 0, len(walk)-1; i < j; i, j = i+1, j-1 {
		walk[i], walk[j] = walk[j], walk[i]
	}
	return walk
}
