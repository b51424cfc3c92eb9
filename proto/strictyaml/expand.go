package strictyaml

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"
)

// expansion replaces the aliases and merge keys of a tree with what they stand for. An alias shares
// the nodes below its anchor, so a file of nested aliases is refused before anything is copied.
type expansion struct {
	*Schema
	source
	// sizes has the size of each finished node with an anchor. A size is about the number of bytes
	// that the node would have if it were written out on one line.
	sizes map[*yaml.Node]int
	// added is the sum of the sizes of all aliases so far.
	added int
}

// expand changes a tree in place. It also refuses tags, and trees that are too deep or too wide.
func (c *Schema) expand(s source, tree *yaml.Node) *Error {
	e := &expansion{Schema: c, source: s, sizes: map[*yaml.Node]int{}}
	_, fault := e.node(tree, 1)
	return fault
}

// node expands a node and all nodes below it, and returns its size.
func (e *expansion) node(n *yaml.Node, depth int) (int, *Error) {
	switch {
	case n.Kind == yaml.AliasNode:
		return e.alias(n)
	case n.Style&yaml.TaggedStyle != 0:
		return 0, e.fault(RuleTag, nodePosition(n), "tags are not supported", "remove the tag; the key says what kind of value it takes")
	case n.Kind != yaml.ScalarNode && depth > maxDepth:
		return 0, e.tooDeep(e.source, nodePosition(n))
	}
	size := len(n.Value) + len(", ")
	for _, child := range n.Content {
		below, fault := e.node(child, depth+1)
		if fault != nil {
			return 0, fault
		}
		size += below
	}
	if n.Anchor != "" {
		e.sizes[n] = size
	}
	if n.Kind == yaml.MappingNode {
		return size, e.merge(n)
	}
	return size, nil
}

// alias makes an alias equal to its anchor. It keeps its own position, for faults about its kind.
func (e *expansion) alias(n *yaml.Node) (int, *Error) {
	at := nodePosition(n)
	size, finished := e.sizes[n.Alias]
	if !finished {
		return 0, e.fault(RuleAlias, at, "the alias is inside the value that it stands for", "remove it, or move it out of that value")
	}
	e.added += size
	if limit := max(maxAliased, len(e.text)); e.added > limit {
		return 0, e.fault(RuleAlias, at, fmt.Sprintf("the aliases up to here stand for more than %d KiB", limit>>10), "use fewer aliases, or "+e.Shorten)
	}
	*n = *n.Alias
	n.Line, n.Column = at.Line, at.Column
	return size, nil
}

// merge replaces the key `<<` of a mapping with the entries of the mappings that it names. As in
// every YAML reader, the mapping's own keys count first, and then those of the earlier mappings.
func (e *expansion) merge(n *yaml.Node) *Error {
	var entries, sources []*yaml.Node
	hasMergeKey := false
	for entry := range slices.Chunk(n.Content, 2) {
		switch key, value := entry[0], entry[1]; {
		case key.Tag != "!!merge":
			entries = append(entries, key, value)
			continue
		case hasMergeKey:
			return e.fault(RuleKeyOnce, nodePosition(key), "the key << is repeated", "write it once with a list, as `<<: [*a, *b]`")
		case value.Kind == yaml.SequenceNode:
			sources = value.Content
		default:
			sources = []*yaml.Node{value}
		}
		hasMergeKey = true
	}
	taken := keysOf(entries)
	for _, from := range sources {
		if from.Kind != yaml.MappingNode {
			return e.fault(RuleAlias, nodePosition(from), "the key << needs a mapping, or a list of mappings", "write `<<: *name`, and `&name` before a mapping")
		}
		for entry := range slices.Chunk(from.Content, 2) {
			if !taken[entry[0].Value] {
				entries = append(entries, entry...)
			}
		}
		maps.Copy(taken, keysOf(from.Content))
	}
	if len(entries) > 2*maxKeys {
		return e.fault(RuleParts, nodePosition(entries[2*maxKeys]), fmt.Sprintf("a mapping has more than %d keys", maxKeys), fmt.Sprintf("see %s for the keys", e.Doc))
	}
	n.Content = entries
	return nil
}

// keysOf returns the keys in the content of a mapping, in which keys and values alternate.
func keysOf(content []*yaml.Node) map[string]bool {
	keys := map[string]bool{}
	for entry := range slices.Chunk(content, 2) {
		keys[entry[0].Value] = true
	}
	return keys
}
