package config

import (
	"slices"
	"strings"

	"roster/agent/mailserver/known"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// addPresetNeeds adds the daemons that a preset's daemon uses on this host to its `needs`.
func (c Config) addPresetNeeds() {
	for _, d := range c.Daemons {
		for _, other := range known.Needs(d, c.Daemons) {
			if !slices.Contains(d.GetNeeds(), NameOf(other)) {
				d.Needs = append(d.Needs, NameOf(other))
			}
		}
	}
}

// needs checks that `needs` names other daemons of this file, and has no cycle.
func (c *checker) needs() {
	var names []string
	for _, d := range c.Daemons {
		names = append(names, NameOf(d))
	}
	for i, d := range c.Daemons {
		for j, name := range d.GetNeeds() {
			at := strictyaml.Path{"daemons"}.Item(i).To("needs").Item(j)
			switch chain := c.chainOfNeeds(name, NameOf(d), make(map[string]bool)); {
			case !slices.Contains(names, name):
				c.add(at, orNearest(name, names, "name daemons of this file: "+strings.Join(names, ", ")), "there is no daemon %q in this file", name)
			case name == NameOf(d):
				c.add(at, "remove it; `keep_running: true` keeps a daemon running", "daemon %s needs itself", name)
			case slices.Index(d.GetNeeds(), name) < j:
				c.add(at, "keep one of them", "daemon %s is listed twice", name)
			case chain != nil:
				c.add(at, "remove one of these `needs`, and give the daemon that it named `keep_running: true`",
					"the needs form a cycle: %s needs %s", NameOf(d), strings.Join(chain, " needs "))
			}
		}
	}
}

// chainOfNeeds returns the daemons through which from needs to, including both. It
// returns nil if from does not need to.
func (c *checker) chainOfNeeds(from, to string, visited map[string]bool) []string {
	if from == to {
		return []string{to}
	}
	i := slices.IndexFunc(c.Daemons, func(d *filev1.DaemonConfig) bool { return NameOf(d) == from })
	if i < 0 || visited[from] {
		return nil
	}
	visited[from] = true
	for _, next := range c.Daemons[i].GetNeeds() {
		if chain := c.chainOfNeeds(next, to, visited); chain != nil {
			return append([]string{from}, chain...)
		}
	}
	return nil
}
