package reasons

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

// Some texts are never shown alone. The tables in this file let the page show them as people see them.

// leads has the words that stand before a text, and the codes that follow these words.
var leads = map[string][]string{
	"imap is ready on mail-3:":           {ProbePassed},
	"imap is sick on mail-3:":            {CheckFails},
	"imap is no longer ready on mail-3:": {AgentReports, Draining, NodeGone, NotReported, NotWanted},
	"mail-3 is up:":                      {AgentConnected},
	"mail-3 is suspect:":                 {HeartbeatsMissed, SessionBroke},
	"mail-3 is down:":                    {NotHeardFor},
	"mail-3 is draining:":                {ForMaintenance},
	"imap stops on mail-3:":              {DrainEnded, DrainTimedOut, NothingToDrain},
	"imap is sick or stopped on mail-3:": {StartRetried},
	"Why mail-3 runs imap:": {
		BecomesStandIn, ServedAlready, ServedAtRestore, ServedWhenAdopted, ServiceNeededAgain,
		StandInForFloor, StandInForMember, StandInHasMailboxes, StandInStays,
	},
	"mail-3 is in pool mailbox:": {SlotFromStandIn, SlotKept, SlotKeptForNode, SlotLeftOver, SlotRank, SlotServesAlready, SlotSpreads},
	"mail-3 is not in pool mailbox:": {
		AbortRestoresSlots, BetterGradeFirst, EmptiestLeaves, FloorNeedsOthers, HealthyNodesFirst, MembersStay, MoreRestarts, MoreSlotsMove,
		MoreStarts, MoreUndrains, NodeLeavesSlotFirst, ObserversKeepSlots, SharedAvoidsOnlyNode, SpreadWorse,
	},
	"mail-1 is not in pool mailbox:": {OtherNodeFirst},
	"pool mailbox has 3 nodes:":      {SizeAsBefore, SizeAtRestore, SizeDoesNotFit, SizeFollowsLoad, SizeFromTopology, SizeGivenAway},
	"pool mailbox cannot grow:":      {LoadOfSickNodes, LoadUnconfirmed, PoolKeepsNodes, PoolNeedsStandIn, SizesKept},
	"A step of a move in a plan:": {
		StepNewSessions, StepNoNewSessions, StepReady, StepReconnects, StepRecordChanges, StepRestarts, StepSessionsEnd, StepStart, StepStop, StepStopsLater,
	},
	"If a move fails:":                        {RevertDrain, RevertLateStart, RevertRecordChange, RevertStop, RevertUndrain},
	"Heading of a stage in a simulated loss:": {StageAfterDown, StageAfterReplace, StageAfterReturn, StageAtOnce},
	"the maintenance cannot work on mail-3:":  {DaemonIsExternal, HostNeededForQuorum, NoBootID},
	"The maintenance of mail-3 waits:":        {AgentLags, DaemonsStillRun, LeadershipMoves, MemberNotBack, NotRebooted, OutageWaits},
	"Users:": {
		EffectBelowFloor, EffectExposed, EffectMailAtRisk, EffectMailWaits, EffectMayBeSlow, EffectMayFail, EffectNone, EffectNotStarted,
		EffectOneAddress, EffectServed, EffectTaskWaits, EffectUnknown, EffectUnserved,
	},
	"Cause of an incident:":                  {IncidentDrain, IncidentMaintenance},
	"In the timeline of an incident:":        {IncidentClientsMoved, IncidentEffect, IncidentNoticed, IncidentOver, IncidentRecovery},
	"Roster left safe mode:":                 {AllNodesHeard, ChecksPassAgain, FewNodesSilent, OnePlaceSilent, OperatorOverrode},
	"Some users are offline:":                {NoNodeForUsers, UsersArrive, UsersStillOpen},
	"mail-3 was not powered off, because":    {NoFence},
	"mail-1 cannot get users:":               {SamePeerAddress, UserReportIgnored},
	"Roster does not even out sessions now:": {ChangeIsRecent, EvenedOutOnce, FewQuietSessions, WorkIsUnderWay},
	"Roster no longer evens out sessions:":   {NodesChanged},
	"Left to drain:":                         {LeftOnNode},
	"the queue of postfix has 9 messages:":   {QueueDestination},
	"members run different versions:":        {RunVersion},
	"At the end of a long list:":             {MoreLikeThis, MoreReasons},
	"\"survives.nodes: 1\" is not kept:":     {LossNotSurvived},
	"Without mail-3,":                        {FloorNotRestored},
	"If mail-3 stopped,":                     {StopBreaksFloor, StopKeepsFloor},
	"If mail-3 stops:":                       {OnlyNodeLeaves, StoreNotServed},
}

// sampleDetails has a detail for the codes whose text says little without one.
var sampleDetails = map[string]*v1.Reason{
	AgentWarns:                Quote("the check of imap is slow"),
	EventCode("node.notice"):  With(New(AgentWarns), Quote("the check of imap is slow")),
	EventCode("node.suspect"): New(SessionBroke),
	IncidentClientsMoved:      New(EffectServed, "services", "imap"),
	IncidentEffect:            New(EffectMayFail, "services", "imap"),
	IncidentNoticed:           New(NodeDown, "node", "mail-3"),
	LossNotSurvived:           New(ServiceLost, "services", "imap"),
	NodeWouldNotStart:         With(New(AgentWarns), Quote("its program is missing")),
	RepairHeld:                New(PolicyNeedsApproval, "policy", "repair"),
	StandInForMember:          New(NodeDown, "node", "mail-1"),
}

// leadOf returns the words that stand before the text of a code, in italics, or "".
func leadOf(code string) string {
	for lead, codes := range leads {
		if slices.Contains(codes, code) {
			return "*" + lead + "* "
		}
	}
	return ""
}

// A second lead would make the page depend on the order of a map.
func TestNoCodeHasTwoLeads(t *testing.T) {
	seen := map[string]bool{}
	for _, codes := range leads {
		for _, code := range codes {
			if seen[code] {
				t.Errorf("%s has two leads", code)
			}
			seen[code] = true
		}
	}
}
