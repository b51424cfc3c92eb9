package topology

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/mail/service"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

const defaultCapacity = 100

var nodesFile = &strictyaml.Schema{
	Noun: "list of nodes", Doc: "docs/reference/topology.md",
	Begin:   "at least one node, as `- {id: node-1, region: a}`",
	Shorten: "write nodes that differ in their ids alone as one, as `id: node-[1-400]`",
	Parts: []strictyaml.Part{
		{Message: &filev1.ListedNode{}, Name: "node", Where: "a node"},
	},
}

// ParseNodes reads a list of nodes such as examples/nodes.yaml, with the same
// strict rules as Parse. An `id` may be a range for several nodes. A node
// without a list of services can run every known service. The claims have the
// values from the file. Region, zone, labels and capacity of the node are set
// too. The state is not set.
func ParseNodes(fileName string, src []byte) ([]*v1.Node, error) {
	list := &filev1.NodeList{}
	file := nodesFile.Read(fileName, src, list)
	var f findings
	if len(list.GetNodes()) == 0 {
		f.Add(ruleNodeNamed, nil, "the list has no node", "write at least one, as `- {id: node-1}`")
	}
	var nodes []*v1.Node
	seen := make(map[string]bool)
	patterns := f.nodePatterns(list.GetNodes())
	for i, entry := range list.GetNodes() {
		at := path{}.Item(i)
		claims := f.claims(entry, at, file.Has(at.To("services")))
		for _, id := range patterns[i].ids() {
			if seen[id] {
				f.Add(ruleNodeOnce, at, fmt.Sprintf("the node %s is listed twice", id), "keep one of them")
				break
			}
			seen[id] = true
			nodes = append(nodes, newNode(id, proto.CloneOf(claims)))
		}
	}
	if err := file.Check(f.Findings); err != nil {
		return nil, err
	}
	return nodes, nil
}

func newNode(id string, c *v1.NodeClaims) *v1.Node {
	return &v1.Node{Id: id, Claims: c, Region: c.GetRegion(), Zone: c.GetZone(), Labels: maps.Clone(c.GetLabels()), Capacity: c.GetCapacity()}
}

// nodePatterns returns the id pattern of each entry. If the list has too many nodes, all
// patterns are nil, so that none is expanded.
func (f *findings) nodePatterns(entries []*filev1.ListedNode) []idPattern {
	patterns, count := make([]idPattern, len(entries)), 0
	for i, entry := range entries {
		at := path{}.Item(i).To("id")
		if entry.GetId() == "" {
			f.Add(ruleNodeNamed, at, "the node has no id", "write `id: ` and an id, as node-1")
			continue
		}
		patterns[i] = f.idPattern(entry.GetId(), at)
		if count += patterns[i].count(); count > maxAllExpanded {
			f.Add(ruleTooMany, at, fmt.Sprintf("the list has more than %d nodes", maxAllExpanded), "remove some")
			return make([]idPattern, len(entries))
		}
	}
	return patterns
}

// claims returns the claims of an entry's nodes.
func (f *findings) claims(entry *filev1.ListedNode, at path, listsServices bool) *v1.NodeClaims {
	claims := &v1.NodeClaims{Region: entry.GetRegion(), Zone: entry.GetZone(), Labels: entry.GetLabels(), Capacity: defaultCapacity}
	if entry.Capacity != nil {
		claims.Capacity = entry.GetCapacity()
	}
	if message, fix := naming.Capacity(claims.GetCapacity()); message != "" {
		f.Add(ruleCapacity, at.To("capacity"), message, fix)
	}
	f.check(ruleLabelValue, at.To("region"), claims.GetRegion(), naming.Region)
	f.check(ruleLabelValue, at.To("zone"), claims.GetZone(), naming.Zone)
	f.nodeLabels(claims.GetLabels(), at.To("labels"))
	f.check(ruleName, at.To("storage"), entry.GetStorage(), naming.Storage)
	services := KnownServices()
	if listsServices {
		services = f.nodeServices(entry.GetServices(), at.To("services"))
	}
	if message, fix := naming.AtMost(naming.MaxServices, len(services), "services"); message != "" {
		f.Add(ruleTooMany, at.To("services"), message, fix)
		services = nil // every node of a range would get a copy
	}
	for _, name := range services {
		claims.Services = append(claims.Services, &v1.ServiceClaim{Name: name, ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE, Storage: entry.GetStorage()})
	}
	for _, group := range slices.Sorted(maps.Keys(entry.GetDaemons())) {
		f.daemon(claims, group, entry.GetDaemons()[group].GetNames(), at.To("daemons").To(group))
	}
	return claims
}

// AddTasks lets the listed or invented nodes that can run every known service also run the
// background tasks that a topology places, and exchange if it places that. It changes the nodes.
func AddTasks(nodes []*v1.Node, t *v1.Topology) {
	has := func(n *v1.Node, name string) bool {
		return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return c.GetName() == name })
	}
	for _, n := range nodes {
		for _, name := range laterServices() {
			if slices.Contains(Placed(t), name) && !has(n, name) && !slices.ContainsFunc(KnownServices(), func(known string) bool { return !has(n, known) }) {
				n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{
					Name: name, ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE, Storage: n.Claims.Services[0].GetStorage(), Task: name != service.Exchange,
				})
			}
		}
	}
}

func (f *findings) nodeLabels(labels map[string]string, at path) {
	if message, fix := naming.AtMost(naming.MaxLabels, len(labels), "labels"); message != "" {
		f.Add(ruleTooMany, at, message, fix)
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if message, fix := naming.NodeLabelKey(key); message != "" {
			f.AddKey(ruleLabelKey, at.To(key), message, fix)
		}
		f.check(ruleLabelValue, at.To(key), labels[key], naming.NodeLabelValue)
	}
}

// nodeServices checks that each service in a list appears once, and replaces
// `smtp` with two services.
func (f *findings) nodeServices(names []string, at path) []string {
	var services []string
	for i, text := range names {
		if !f.name(text, at.Item(i)) {
			continue
		}
		wide, _ := expandNames([]string{text}, nil)
		for _, name := range wide {
			if slices.Contains(services, name) {
				f.Add(ruleNodeServices, at.Item(i), fmt.Sprintf("%s is listed twice%s", name, smtpHint(name)), "keep one of them")
				continue
			}
			services = append(services, name)
		}
	}
	return services
}

// daemon records in the claims that one daemon serves several services, so that
// a change of one restarts all of them.
func (f *findings) daemon(claims *v1.NodeClaims, group string, names []string, at path) {
	if message, fix := naming.Plain(group); message != "" {
		f.AddKey(ruleName, at, message, fix)
		return
	}
	for i, text := range names {
		for _, name := range f.nodeServices([]string{text}, at) {
			of := slices.IndexFunc(claims.Services, func(c *v1.ServiceClaim) bool { return c.GetName() == name })
			switch {
			case of < 0:
				f.Add(ruleGroup, at.Item(i), fmt.Sprintf("the daemon %s names %s, which the node does not run", group, name), "name it under services, or remove it from the group")
			case claims.Services[of].GetDaemon() != "":
				f.Add(ruleGroup, at.Item(i), fmt.Sprintf("%s is in the daemons %s and %s", name, claims.Services[of].GetDaemon(), group), "keep it in one of them")
			default:
				claims.Services[of].ChangeMode = v1.ChangeMode_CHANGE_MODE_RESTART
				claims.Services[of].Daemon = group
			}
		}
	}
}
