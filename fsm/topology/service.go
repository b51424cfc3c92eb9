package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/fsm/schema"
	"roster/internal/users/usergroup"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// Limits for the drain timeout.
const (
	minDrain = time.Second
	maxDrain = 24 * time.Hour
)

// confirming are the services whose quiet sessions may wait for the answer that confirms a
// message. Ending such a session could deliver the message twice. Apply depends on this list, so it
// must not follow internal/mail/service.
var confirming = []string{"smtp-inbound", "smtp-outbound", "submission", "lmtp", "pop3"}

// services checks the entries under `services:`.
func (f *findings) services(t *v1.Topology) {
	var used []string
	for _, pool := range t.GetPools() {
		for _, name := range pool.GetServices() {
			if !slices.Contains(used, name) {
				used = append(used, name)
			}
		}
	}
	seen := make(map[string]bool)
	for i, s := range t.GetServices() {
		at := path{"services"}.Item(i)
		name := s.GetName()
		switch {
		case name == "":
			f.Add(ruleNamed, at.To("name"), "the service has no name", "write `name: ` and a name")
		case !f.name(name, at.To("name")):
		case seen[name]:
			f.Add(ruleEntryOnce, at.To("name"), fmt.Sprintf("the service %s has a second entry%s", name, smtpHint(name)), "make one entry of the two")
		case !slices.Contains(used, name):
			fix := "name it in a pool's services, or remove the entry"
			if near, ok := spelling.Nearest(name, used); ok {
				fix = fmt.Sprintf("did you mean %s?", near)
			}
			f.Add(ruleEntryUsed, at.To("name"), fmt.Sprintf("no pool serves %s", name), fix)
		}
		seen[name] = true
		if s != nil {
			f.service(s, at)
			f.rebalanceSessions(t, s, at.To("rebalance_sessions"))
		}
	}
}

func (f *findings) service(s *v1.Service, at path) {
	if s.GetFloor() > maxNodes {
		f.Add(ruleFloor, at.To("floor"), fmt.Sprintf("a floor of %d is out of range", s.GetFloor()), fmt.Sprintf("write one from 0 to %d", maxNodes))
	}
	f.duration(ruleDrain, at.To("drain_timeout"), "a drain", s.GetDrainTimeout(), minDrain, maxDrain)
	if s.GetDrainIdle() != nil && slices.Contains(confirming, s.GetName()) {
		f.AddKey(ruleIdleService, at.To("drain_idle"),
			fmt.Sprintf("%s cannot have drain_idle: a quiet session may wait for the answer that confirms a message", s.GetName()),
			"remove drain_idle; a shorter drain_timeout also shortens the drain")
	} else {
		f.duration(ruleDrainIdle, at.To("drain_idle"), "drain_idle", s.GetDrainIdle(), minDrain, maxDrain)
	}
	f.domains(s, at.To("domains"))
	f.labels(s.GetRequires(), at.To("requires"))
	f.parts(s, at.To("floors"))
}

func (f *findings) rebalanceSessions(t *v1.Topology, s *v1.Service, at path) {
	if !s.GetRebalanceSessions() {
		return
	}
	keepsUsers := slices.IndexFunc(t.GetPools(), func(p *v1.Pool) bool {
		return usergroup.On(p.GetUsers()) && slices.Contains(p.GetServices(), s.GetName())
	})
	hasDefaultIdle := s.GetName() == "imap" && f.rules.Since(schema.Sixth)
	switch {
	case slices.Contains(confirming, s.GetName()):
		f.AddKey(ruleRebalance, at, s.GetName()+" cannot have rebalance_sessions: a quiet session may wait for the answer that confirms a message",
			"remove rebalance_sessions")
	case keepsUsers >= 0:
		f.AddKey(ruleRebalance, at, fmt.Sprintf("%s cannot have rebalance_sessions: pool %s has `users`, so a user's group decides the node of a session",
			s.GetName(), t.GetPools()[keepsUsers].GetName()), "remove rebalance_sessions; the groups already follow the capacity of the nodes")
	case s.GetDrainIdle() == nil && !hasDefaultIdle:
		f.AddKey(ruleRebalance, at, "rebalance_sessions needs drain_idle, which says when a session is quiet", "add `drain_idle: 30s` to "+s.GetName())
	}
}

// maxDomains bounds the DNS queries of each agent.
const maxDomains = 100

func (f *findings) domains(s *v1.Service, at path) {
	if len(s.GetDomains()) > 0 && s.GetName() != "smtp-outbound" {
		f.AddKey(ruleDomains, at, s.GetName()+" cannot have domains", "move them to an entry with `name: smtp-outbound`")
		return
	}
	if f.tooMany(len(s.GetDomains()), maxDomains, "domains", at) {
		return
	}
	seen := map[string]bool{}
	for i, domain := range s.GetDomains() {
		if f.check(ruleDomains, at.Item(i), domain, naming.Domain) && seen[naming.Absolute(domain)] {
			f.Add(ruleDomains, at.Item(i), fmt.Sprintf("the domain %s is repeated", domain), "keep one of them")
		}
		seen[naming.Absolute(domain)] = true
	}
}

// parts checks the entries under a service's `floors`. Each entry is for a part of the
// nodes, such as a zone.
func (f *findings) parts(s *v1.Service, at path) {
	if f.tooMany(len(s.GetFloors()), maxLabels, "floors of a service", at) {
		return
	}
	for i, floor := range s.GetFloors() {
		below := at.Item(i)
		if floor.GetMin() < 1 || floor.GetMin() > maxNodes {
			f.Add(ruleFloors, below.To("min"), fmt.Sprintf("a floor of %d is out of range", floor.GetMin()), fmt.Sprintf("write a min from 1 to %d, or remove the floor", maxNodes))
		}
		if floor.GetPer() == "" && len(floor.GetWhere()) == 0 {
			f.Add(ruleFloors, below, "the floor says neither per nor where", "name a label with per, or nodes with where; a floor over all nodes is the service's own `floor`")
		}
		if per := floor.GetPer(); per != "" && f.check(ruleLabelKey, below.To("per"), per, naming.LabelKey) && per == "id" {
			f.Add(ruleFloors, below.To("per"), "a floor for each id would never let the service leave a node", "name a label that several nodes share, as zone")
		}
		f.labels(floor.GetWhere(), below.To("where"))
		if slices.ContainsFunc(s.GetFloors()[:i], func(before *v1.Floor) bool { return samePart(before, floor) }) {
			f.Add(rulePartOnce, below, fmt.Sprintf("a floor for %s%s is repeated", s.GetName(), inPart(floor)), "keep one of them, the higher if both are meant")
		}
	}
}

// samePart reports whether two floors are for the same nodes. The order of
// label values does not matter.
func samePart(a, b *v1.Floor) bool {
	return a.GetPer() == b.GetPer() && maps.EqualFunc(a.GetWhere(), b.GetWhere(), func(x, y *v1.LabelValues) bool {
		return slices.Equal(slices.Sorted(slices.Values(x.GetValues())), slices.Sorted(slices.Values(y.GetValues())))
	})
}

// inPart describes the nodes that a floor is for, as the end of a sentence.
func inPart(floor *v1.Floor) string {
	var words []string
	for _, key := range slices.Sorted(maps.Keys(floor.GetWhere())) {
		words = append(words, key+" "+strings.Join(floor.GetWhere()[key].GetValues(), " or "))
	}
	text := ""
	if len(words) > 0 {
		text = " in " + strings.Join(words, ", ")
	}
	if floor.GetPer() != "" {
		text += " in each " + floor.GetPer()
	}
	return text
}
