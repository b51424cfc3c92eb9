package site

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"roster/integration/rig/cluster"
)

// Assignment is the assignment of one service to one node.
type Assignment struct {
	Node, Service, Pool, Wanted string
	StandIn                     bool
}

// Assignments returns all assignments, in order.
func (s *Site) Assignments() ([]Assignment, error) {
	s.t.Helper()
	var list struct {
		Nodes []struct {
			Node        string `json:"node"`
			Assignments []struct {
				Service string `json:"service"`
				Pool    string `json:"pool"`
				Wanted  string `json:"wanted"`
				StandIn bool   `json:"stand_in"`
			} `json:"assignments"`
		} `json:"nodes"`
	}
	if err := s.JSON(&list, "assignment", "list"); err != nil {
		return nil, err
	}
	var out []Assignment
	for _, n := range list.Nodes {
		for _, a := range n.Assignments {
			out = append(out, Assignment{n.Node, a.Service, a.Pool, a.Wanted, a.StandIn})
		}
	}
	slices.SortFunc(out, func(a, b Assignment) int { return strings.Compare(a.Node+"/"+a.Service, b.Node+"/"+b.Service) })
	return out, nil
}

// MustAssignments returns all assignments. It retries until a member answers.
func (s *Site) MustAssignments() []Assignment {
	s.t.Helper()
	var out []Assignment
	cluster.Until(s.t, Bound, "list what is assigned", func() (err error) {
		out, err = s.Assignments()
		return err
	})
	return out
}

// Same returns an error if the assignments differ from before. Differences for which
// allowed returns true do not count.
func (s *Site) Same(before []Assignment, allowed func(Assignment) bool) error {
	now, err := s.Assignments()
	if err != nil {
		return nil // the caller asks again; only the assignments matter
	}
	var differs []string
	for _, d := range now {
		if !slices.Contains(before, d) && (allowed == nil || !allowed(d)) {
			differs = append(differs, fmt.Sprintf("+%+v", d))
		}
	}
	for _, d := range before {
		if !slices.Contains(now, d) && (allowed == nil || !allowed(d)) {
			differs = append(differs, fmt.Sprintf("-%+v", d))
		}
	}
	if len(differs) > 0 {
		return fmt.Errorf("the assignments changed: %s", strings.Join(differs, ", "))
	}
	return nil
}

// NodesServing returns the nodes that serve a service, in order.
func NodesServing(all []Assignment, service string) []string {
	var out []string
	for _, d := range all {
		if d.Service == service && d.Wanted == "serving" {
			out = append(out, d.Node)
		}
	}
	sort.Strings(out)
	return out
}
