package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// These errors mean that a name matches nothing that can be lost. The messages
// that wrap them list the valid names.
var (
	ErrUnknownZone   = errors.New("there is no such zone")
	ErrUnknownRegion = errors.New("there is no such region")
	ErrUnknownMember = errors.New("there is no such member")
	ErrUnknownKind   = errors.New("unknown kind of loss")
)

// lossSet has the nodes, zones, regions and members that fail in one simulation.
type lossSet struct {
	kind    v1.LossKind // UNSPECIFIED if the kinds differ
	lost    []lostItem
	nodes   map[string]bool
	members map[string]bool // by id
	places  []location.Place
}

// lostItem is one lost node, zone, region or member.
type lostItem struct{ kind, name string }

// kindWords lists the kinds of things that can be lost, the widest first.
var kindWords = []string{"region", "zone", "member", "node"}

// names returns the names of everything that is lost. If the kinds differ, each
// name begins with its kind, such as `zone:a1`.
func (s *lossSet) names() []string {
	var names []string
	for _, l := range s.lost {
		if s.kind == v1.LossKind_LOSS_KIND_UNSPECIFIED {
			l.name = l.kind + ":" + l.name
		}
		names = append(names, l.name)
	}
	return names
}

// resolve parses names such as `node-3` or `zone:a1`, and finds their nodes and members.
func (c *Cluster) resolve(fail []string) (lossSet, error) {
	s := lossSet{nodes: map[string]bool{}, members: map[string]bool{}}
	for i, word := range fail {
		kind, err := s.add(c, word)
		if err != nil {
			return lossSet{}, fmt.Errorf("lose %q: %w", word, err)
		}
		if i > 0 && kind != s.kind {
			kind = v1.LossKind_LOSS_KIND_UNSPECIFIED
		}
		s.kind = kind
	}
	slices.SortFunc(s.lost, func(a, b lostItem) int {
		return cmp.Or(slices.Index(kindWords, a.kind)-slices.Index(kindWords, b.kind), placement.Compare(a.name, b.name))
	})
	s.lost = slices.Compact(s.lost)
	switch {
	case s.kind == v1.LossKind_LOSS_KIND_NODE && len(s.lost) > 1:
		s.kind = v1.LossKind_LOSS_KIND_NODES
	case (s.kind == v1.LossKind_LOSS_KIND_ZONE || s.kind == v1.LossKind_LOSS_KIND_REGION) && len(s.lost) > 1:
		s.kind = v1.LossKind_LOSS_KIND_UNSPECIFIED
	}
	return s, nil
}

func (s *lossSet) add(c *Cluster, word string) (v1.LossKind, error) {
	kind, name, prefixed := strings.Cut(word, ":")
	if !prefixed {
		kind, name = "node", word
	}
	switch kind {
	case "node":
		ids := slice.Map(c.Nodes, (*v1.Node).GetId)
		if !slices.Contains(ids, name) {
			return 0, unknown(ErrUnknownNode, "nodes", name, ids)
		}
		s.nodes[name], s.lost = true, append(s.lost, lostItem{kind, name})
		return v1.LossKind_LOSS_KIND_NODE, nil
	case "zone":
		return v1.LossKind_LOSS_KIND_ZONE, s.addPlace(c, word, location.Zones, ErrUnknownZone)
	case "region":
		return v1.LossKind_LOSS_KIND_REGION, s.addPlace(c, word, location.Regions, ErrUnknownRegion)
	case "member":
		var names []string
		for _, m := range c.Members {
			if m.GetName() == name || m.GetId() == name {
				s.members[m.GetId()], s.lost = true, append(s.lost, lostItem{kind, memberName(m)})
				return v1.LossKind_LOSS_KIND_MEMBERS, nil
			}
			names = append(names, memberName(m))
		}
		return 0, unknown(ErrUnknownMember, "members", name, names)
	}
	return 0, fmt.Errorf("%w: write node:ID, zone:NAME, region:NAME or member:NAME", ErrUnknownKind)
}

func (s *lossSet) addPlace(c *Cluster, word string, placesOf func([]*v1.Node) []location.Place, sentinel error) error {
	located := c.sharedStores().withPlaces(c.Nodes)
	names, known := location.Names(located), placesOf(located)
	kind, name, _ := strings.Cut(word, ":")
	place, err := location.Resolve(word, known)
	switch {
	case errors.Is(err, location.ErrAmbiguous):
		return err
	case err != nil:
		all := slice.Map(known, func(p location.Place) string { return names[p] })
		return unknown(sentinel, kind+"s", name, all)
	}
	for _, n := range c.Nodes {
		if place.Has(n) {
			s.nodes[n.GetId()] = true
		}
	}
	s.lost, s.places = append(s.lost, lostItem{kind, names[place]}), append(s.places, place)
	return nil
}

// maxNamed limits how many names a message lists.
const maxNamed = 12

func unknown(sentinel error, what, name string, names []string) error {
	slices.SortFunc(names, placement.Compare)
	fix := "there are no " + what
	if len(names) > 0 {
		fix = "there are " + english.Some(names, maxNamed)
	}
	if near, ok := spelling.Nearest(name, names); ok {
		fix = fmt.Sprintf("did you mean %s? %s", near, fix)
	}
	return fmt.Errorf("%w: %s", sentinel, fix)
}

func memberName(m *v1.Member) string { return cmp.Or(m.GetName(), m.GetId()) }
