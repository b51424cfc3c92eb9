package users

import "testing"

func TestANewGroupingWaitsForAnAnswerOfEachHost(t *testing.T) {
	s := newSite(off)
	s.Topology, s.Revision = poolWith(byName), 2
	last := s.report(0).GetVersion()
	for s.step() {
		s.report(0).Version = last // it has lost its power, and still counts as up
	}
	s.wantShares(t, 256, 256, 256, 256)
	s.report(0).Version = s.Tables[0].GetVersion()
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}
