package groups

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/internal/slice"
)

// This file turns the blocks that `doveconf -n` of 2.4 prints into the settings of one protocol.
// `doveconf -f` cannot do that: in 2.4.1, it fails if a protocol has its own userdb.

var (
	// filterKinds are the blocks that apply to some sessions only.
	filterKinds = []string{"protocol", "local", "local_name", "remote"}
	// listKeys are the lists that doveconf may print as a block of `item = yes`.
	listKeys = []string{"protocols", "auth_mechanisms", "login_trusted_networks", "listen", "mechanisms_filter"}
	// oneWord makes the name of a block fit into a path and a list.
	oneWord = strings.NewReplacer(" ", `\_`, ",", `\+`, "/", `\s`)
)

type flattener struct {
	root *doveconf.Section
	view string
	own  netip.Addr
	set  settings
}

// flatten returns the settings of one view, for a session between nodes.
func flatten(root *doveconf.Section, view string, own netip.Addr) settings {
	f := flattener{root, view, own, make(settings)}
	f.add(root, "", "")
	return f.set
}

// add adds a block, whose keys get a path and lose a kind. Its own settings override those of its
// groups, and its filters override both.
func (f flattener) add(block *doveconf.Section, path, kind string) {
	for _, group := range f.root.Each("group") {
		label, name, _ := strings.Cut(group.Name, " ")
		if block.Kind != "group" && block.Values[label] == name {
			f.add(group, path, kind)
		}
	}
	for key, value := range block.Values {
		f.set[path+strings.TrimPrefix(key, kind+"_")] = value
	}
	for _, inner := range block.Sections {
		f.addInner(inner, path, kind)
	}
	f.prependDatabases(block, path, "passdb")
	f.prependDatabases(block, path, "userdb")
	for _, filter := range slice.Filter(block.Sections, f.applies) {
		f.add(filter, path, kind)
	}
}

// addInner adds a block that is in a block of some kind, unless it is a filter or a group.
func (f flattener) addInner(inner *doveconf.Section, path, kind string) {
	key := strings.TrimPrefix(inner.Kind, kind+"_")
	switch {
	case inner.Kind == "group", slices.Contains(filterKinds, inner.Kind):
	case inner.Name != "":
		at := path + inner.Kind + "/" + oneWord.Replace(inner.Name) + "/"
		f.set[at+"name"] = inner.Name
		f.add(inner, at, inner.Kind)
	case slices.Contains(listKeys, key):
		items := slices.Concat(f.set.list(path+key), slices.Sorted(maps.Keys(inner.Values)))
		items = slices.DeleteFunc(items, func(item string) bool { return inner.Values[item] == "no" })
		f.set[path+key] = strings.ReplaceAll(strings.Join(items, " "), `"`, "")
	case key == "fields":
		f.add(inner, path+kind+"_fields/", "")
	default:
		f.add(inner, path+key+"_", inner.Kind)
	}
}

// prependDatabases lists the passdbs or userdbs of a block. Dovecot asks those of a filter first.
func (f flattener) prependDatabases(block *doveconf.Section, path, kind string) {
	var names []string
	for _, db := range block.Each(kind) {
		names = append(names, oneWord.Replace(db.Name))
	}
	if len(names) > 0 {
		later := slices.DeleteFunc(f.set.list(path+kind), func(name string) bool { return slices.Contains(names, name) })
		f.set[path+kind] = strings.Join(append(names, later...), " ")
	}
}

// applies reports whether a block is a filter that holds for the view.
func (f flattener) applies(block *doveconf.Section) bool {
	switch block.Kind {
	case "protocol":
		protocol, negated := strings.CutPrefix(block.Name, "!")
		return (protocol == f.view) != negated
	case "local", "remote":
		return contains(block.Name, f.own)
	case "service":
		return block.Name == "auth"
	}
	return false
}
