package users

import (
	"slices"
	"testing"
)

func TestTheTableHasTheLastKnownSourcesOfAHost(t *testing.T) {
	s, want := newSite(byName), []string{"10.0.0.1", "10.0.0.2"}
	for _, reported := range [][]string{want, nil} {
		s.report(0).Sources = reported
		s.settle()
		if got := s.Tables[0].GetHosts()[0].GetSources(); !slices.Equal(got, want) {
			t.Errorf("after a report of %v, the table has %v", reported, got)
		}
	}
}
