// Package mermaid draws a topology as a Mermaid flowchart. Nodes are grouped by
// role or region, and arrows lead to their services. It draws the nodes of a
// status, and must not know where the status comes from. It is pure; all
// functions are safe for concurrent use. Begin reading at Draw.
package mermaid

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/view"
	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// By is the property that nodes are grouped by.
type By string

// Values of By.
const (
	Role   By = "role"
	Region By = "region"
)

// Fold is the largest number of equal nodes that are drawn one by one. If there
// are more, they share one box.
const Fold = 12

// box is one node, or several equal nodes.
type box struct {
	ids []string
	// arrows lead to services. Each may have a label.
	arrows []arrow
}

type arrow struct{ service, note string }

// group is a subgraph.
type group struct {
	title string
	boxes []box
}

// Draw returns the flowchart in Mermaid's language.
func Draw(title string, nodes []*v1.NodeStatus, by By) string {
	var out strings.Builder
	if title != "" {
		fmt.Fprintf(&out, "---\ntitle: %s\n---\n", quoted(title))
	}
	out.WriteString("flowchart LR\n")
	services := servicesOf(nodes)
	id := make(map[string]string, len(services))
	for i, s := range services {
		id[s] = fmt.Sprintf("s%d", i+1)
	}
	n := 0
	var arrows strings.Builder
	for i, g := range groups(nodes, by) {
		fmt.Fprintf(&out, "  subgraph g%d[%s]\n", i+1, label(g.title))
		for _, b := range g.boxes {
			n++
			fmt.Fprintf(&out, "    n%d[%s]\n", n, label(view.Fold(b.ids)))
			for _, a := range b.arrows {
				if a.note == "" {
					fmt.Fprintf(&arrows, "  n%d --> %s\n", n, id[a.service])
				} else {
					fmt.Fprintf(&arrows, "  n%d -. %s .-> %s\n", n, label(a.note), id[a.service])
				}
			}
		}
		out.WriteString("  end\n")
	}
	for _, s := range services {
		fmt.Fprintf(&out, "  %s([%s])\n", id[s], label(s))
	}
	out.WriteString(arrows.String())
	return out.String()
}

// servicesOf returns the services of all nodes. Known services come first, in
// their usual order.
func servicesOf(nodes []*v1.NodeStatus) (services []string) {
	for _, n := range nodes {
		services = append(append(services, n.GetServices()...), n.GetDraining()...)
	}
	slices.Sort(services)
	services = slices.Compact(services)
	known := topology.KnownServices()
	slices.SortStableFunc(services, func(a, b string) int { return rank(known, a) - rank(known, b) })
	return services
}

func rank(known []string, s string) int {
	if i := slices.Index(known, s); i >= 0 {
		return i
	}
	return len(known)
}

// groups returns the groups of nodes, in the order of each group's first node.
func groups(nodes []*v1.NodeStatus, by By) []group {
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b *v1.NodeStatus) int { return placement.Compare(a.GetId(), b.GetId()) })
	title := role
	if by == Region {
		title = region
	}
	return slice.Map(view.GroupBy(nodes, title), func(members []*v1.NodeStatus) group {
		return group{title: title(members[0]), boxes: boxes(members)}
	})
}

func region(n *v1.NodeStatus) string {
	if n.GetRegion() == "" {
		return "no region"
	}
	return "region " + n.GetRegion()
}

func role(n *v1.NodeStatus) string {
	return cmp.Or(strings.Join(n.GetPools(), " + "), "no pool")
}

// boxes returns one box per node, or one box for many equal nodes.
func boxes(nodes []*v1.NodeStatus) (out []box) {
	for _, same := range view.GroupBy(nodes, func(n *v1.NodeStatus) string { return fmt.Sprint(arrowsOf(n)) }) {
		ids, arrows := slice.Map(same, (*v1.NodeStatus).GetId), arrowsOf(same[0])
		if len(ids) > Fold {
			out = append(out, box{ids: ids, arrows: arrows})
			continue
		}
		for _, id := range ids {
			out = append(out, box{ids: []string{id}, arrows: arrows})
		}
	}
	return out
}

func arrowsOf(n *v1.NodeStatus) (arrows []arrow) {
	for _, s := range n.GetServices() {
		note := ""
		if slices.Contains(n.GetStandIns(), s) {
			note = "stand-in"
		}
		arrows = append(arrows, arrow{s, note})
	}
	for _, s := range n.GetDraining() {
		arrows = append(arrows, arrow{s, "draining"})
	}
	return arrows
}

// label returns text in quotes. It writes Mermaid's special characters as
// entities, so that a name cannot end its label, start markup or name an
// element.
func label(text string) string {
	var out strings.Builder
	out.WriteByte('"')
	for _, r := range text {
		switch {
		case r == '"':
			out.WriteString("#quot;")
		case strings.ContainsRune("#&;<>`\\|[]{}%*~$@", r):
			fmt.Fprintf(&out, "#%d;", r)
		case r < ' ' || r == 0x7f || r == '\u2028' || r == '\u2029':
			out.WriteByte(' ')
		default:
			out.WriteRune(r)
		}
	}
	out.WriteByte('"')
	return out.String()
}

// quoted returns text as a YAML string for the front matter.
func quoted(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ", "\r", " ", "\t", " ").Replace(text) + `"`
}
