package render

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The balancer's port for a service of the operator's own is that of its nodes. If they have different
// ports, a new spare could change the port that clients dial. So the port of the last file stays.

// nodesByPort has the nodes that can serve a backend, by their port.
type nodesByPort map[uint16][]string

// mostCommon returns the port that most nodes have, and the lowest one in a tie.
func (all nodesByPort) mostCommon() uint16 {
	votes := make(map[int]int)
	for port, nodes := range all {
		votes[int(port)] = len(nodes)
	}
	return uint16(winner(votes))
}

func (all nodesByPort) sorted() []uint16 { return slices.Sorted(maps.Keys(all)) }

func (all nodesByPort) String() string {
	var parts []string
	for _, port := range all.sorted() {
		parts = append(parts, fmt.Sprintf("%d on %s", port, someOf(all[port])))
	}
	return strings.Join(parts, "; ")
}

// followNodes gives a backend the port of its nodes. If they disagree, it prefers the port in last.
func (b *Backend) followNodes(nodes nodesByPort, last map[string]uint16) {
	b.usualPort = nodes.mostCommon()
	if len(nodes) == 1 {
		return
	}
	b.differentPorts = nodes
	for _, name := range b.names() {
		if port := last[name]; port != 0 {
			b.usualPort = port
			return
		}
	}
}

// portsInOwnFile returns the port of each backend in a file from an operator's template, whose syntax is unknown.
// It lets write try each port that a node has. The text with the fewest new lines shows the last port.
func portsInOwnFile(last []byte, backends []*Backend, write func(ports map[string]uint16) ([]byte, error)) map[string]uint16 {
	isOld := make(map[string]bool)
	for line := range strings.Lines(string(last)) {
		isOld[line] = true
	}
	chosen := make(map[string]uint16)
	for _, b := range backends {
		if b.differentPorts == nil {
			continue
		}
		best, fewest := b.usualPort, -1
		for _, port := range append([]uint16{b.usualPort}, b.differentPorts.sorted()...) { // the first one wins a tie
			chosen[b.Name] = port
			text, err := write(chosen)
			if count := newLines(text, isOld); err == nil && (fewest < 0 || count < fewest) {
				best, fewest = port, count
			}
		}
		chosen[b.Name] = best
	}
	return chosen
}

func newLines(text []byte, isOld map[string]bool) (count int) {
	for line := range strings.Lines(string(text)) {
		if !isOld[line] {
			count++
		}
	}
	return count
}
