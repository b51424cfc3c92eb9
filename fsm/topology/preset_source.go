package topology

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// PresetSource returns the topology of Preset as a file, with comments that describe the
// model and the size of each pool. Set assumed if the nodes' regions were invented; a
// geographic file then says so. Parsing the file gives the same topology as Preset.
func PresetSource(model string, nodes []*v1.Node, assumed bool) ([]byte, error) {
	return PresetOptions{}.Source(model, nodes, assumed)
}

// Source is like PresetSource, with the added services.
func (o PresetOptions) Source(model string, nodes []*v1.Node, assumed bool) ([]byte, error) {
	made, err := o.preset(model, nodes)
	if err != nil {
		return nil, err
	}
	t, nodes := made.Topology, made.divided
	written := t.GetPools()[:len(t.GetPools())-len(made.kept)]
	b, _ := templateOf(model) // Preset has found the model.
	leftOut := o.leftOut(nodes)
	b.pools = o.adapt(b.pools, leftOut)
	var out strings.Builder
	comment := func(format string, a ...any) {
		for line := range strings.SplitSeq(fmt.Sprintf(format, a...), "\n") {
			out.WriteString(strings.TrimRight("# "+line, " ") + "\n")
		}
	}
	comment("%s\n", b.about)
	comment("Written for %s, which get:", english.Count(len(nodes), "node"))
	sizes := presetSizes(b, written, nodes)
	services := make(map[string]int)
	total := 0
	for i, p := range written {
		comment("  %-12s %s", p.GetName(), english.Count(sizes[i], "node"))
		for _, s := range p.GetServices() {
			services[s] += sizes[i]
			total += sizes[i]
		}
	}
	var parts []string
	for _, s := range AllServices() {
		if services[s] > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", s, services[s]))
		}
	}
	comment("%s: %s.", english.Count(total, "assignment"), strings.Join(parts, ", "))
	if len(leftOut) > 0 {
		comment("Left out, because no node can run %s: %s.", english.Form(len(leftOut), "it", "them"), strings.Join(leftOut, ", "))
	}
	if model == geographic {
		writeRegions(comment, t, nodes, assumed)
	}
	if o.Current != nil {
		comment("All other services and keys are from the topology %s.", o.Current.GetName())
	}
	rest := withoutPools(t)
	rest.Cluster, rest.Name = "", ""
	rest.Services = slice.Filter(rest.GetServices(), needsEntry)
	out.Write(Format(&v1.Topology{Cluster: t.GetCluster(), Name: t.GetName()}))
	out.WriteString("pools:\n")
	for _, line := range poolLines(written) {
		out.WriteString("  - " + line + "\n")
	}
	for _, p := range made.kept {
		out.WriteString("  - " + strictyaml.FormatInline(p.ProtoReflect()) + "\n")
	}
	out.Write(Format(rest))
	return []byte(out.String()), nil
}

// needsEntry reports whether a file must have an entry. Parse adds an empty one for a service that Roster knows.
func needsEntry(s *v1.Service) bool {
	return !slices.Contains(laterServices(), s.GetName()) || !proto.Equal(s, &v1.Service{Name: s.GetName()})
}

func writeRegions(comment func(string, ...any), t *v1.Topology, nodes []*v1.Node, assumed bool) {
	left := len(nodes)
	for _, region := range regionsOf(nodes) {
		left -= len(region.nodes)
		first, last := region.nodes[0].GetId(), region.nodes[len(region.nodes)-1].GetId()
		text := first
		if first != last {
			text = first + " to " + last
		}
		if assumed {
			comment("Region %s: %s, %s.", region.name, english.Count(len(region.nodes), "node"), text)
		} else {
			comment("Region %s: %s.", region.name, english.Count(len(region.nodes), "node"))
		}
		isHere := func(p *v1.Pool) bool { return slices.Contains(p.GetWhere()["region"].GetValues(), region.name) }
		if !slices.ContainsFunc(t.GetPools(), isHere) {
			comment("All pools of region %s are left out. Add a pool for its nodes.", region.name)
		}
	}
	if left > 0 {
		comment("%s no region and %s in no pool.", english.Count(left, "node")+english.Form(left, " has", " have"), english.Form(left, "is", "are"))
	}
	if assumed {
		comment("These regions were made up for a number of nodes: give the nodes such regions,\nor write the preset for a list of your nodes.")
	}
}

// presetSizes returns how many of the given nodes each pool of a preset gets.
func presetSizes(b modelTemplate, pools []*v1.Pool, nodes []*v1.Node) (sizes []int) {
	if b.model != geographic {
		sizes, _ = slotsOf(b.pools, nodes) // Preset has found no shortage.
	}
	return append(sizes, slice.Map(pools[len(sizes):], func(p *v1.Pool) int { return int(p.GetCount()) })...)
}

// poolLines returns one line for each pool. The keys are aligned in columns, as
// a person would write them.
func poolLines(pools []*v1.Pool) []string {
	names, services := make([]string, len(pools)), make([]string, len(pools))
	widest, wide := 0, 0
	for i, p := range pools {
		names[i] = fmt.Sprintf("{name: %s,", strictyaml.Quote(p.GetName()))
		services[i] = fmt.Sprintf("services: [%s],", strings.ReplaceAll(strings.Join(p.GetServices(), ", "), strings.Join(smtpServices, ", "), bothSMTP))
		widest, wide = max(widest, len(names[i])), max(wide, len(services[i]))
	}
	lines := make([]string, len(pools))
	for i, p := range pools {
		var size string
		switch s := p.GetSize().(type) {
		case *v1.Pool_Count:
			size = fmt.Sprintf("count: %d", s.Count)
		case *v1.Pool_Weight:
			size = fmt.Sprintf("weight: %d", s.Weight)
		default:
			size = "all: true"
		}
		if p.GetShared() {
			size += ", shared: true"
		}
		if regions := p.GetWhere()["region"].GetValues(); len(regions) > 0 {
			size += fmt.Sprintf(", where: {region: %s}", strictyaml.Quote(regions[0]))
		}
		if len(p.GetSpread()) > 0 {
			size += fmt.Sprintf(", spread: [%s]", strings.Join(p.GetSpread(), ", "))
		}
		if p.GetUsers() != v1.Grouping_GROUPING_UNSPECIFIED {
			size += ", users: " + strictyaml.Quote(strings.ReplaceAll(enum.Word(p.GetUsers()), "_", "-"))
		}
		lines[i] = fmt.Sprintf("%-*s %-*s %s}", widest, names[i], wide, services[i], size)
	}
	return lines
}
