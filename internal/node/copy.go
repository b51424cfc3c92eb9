package node

import v1 "roster/proto/roster/v1"

// Copy returns a shallow copy of a node. Its fields may be set, but the values that they
// point to are shared and must not be changed.
func Copy(n *v1.Node) *v1.Node {
	return &v1.Node{
		Id: n.GetId(), Instance: n.GetInstance(), Claims: n.GetClaims(), Settings: n.GetSettings(),
		Region: n.GetRegion(), Zone: n.GetZone(), Labels: n.GetLabels(), Capacity: n.GetCapacity(),
		State: n.GetState(), StateChangeTime: n.GetStateChangeTime(),
		Assignments: n.GetAssignments(), Generation: n.GetGeneration(), SettingsChanges: n.GetSettingsChanges(),
		Reports: n.GetReports(), ReportedGeneration: n.GetReportedGeneration(),
		AgentVersion: n.GetAgentVersion(), AgentCapability: n.GetAgentCapability(), RegisterTime: n.GetRegisterTime(),
		Index: n.GetIndex(), AssignmentIndex: n.GetAssignmentIndex(),
		Mode: n.GetMode(), ReturnTime: n.GetReturnTime(), Flaps: n.GetFlaps(), Backoffs: n.GetBackoffs(),
		Ahead: n.GetAhead(), HostFreeze: n.GetHostFreeze(), Supersedes: n.GetSupersedes(), Unconfirmed: n.GetUnconfirmed(), LocalData: n.GetLocalData(),
		Process: n.GetProcess(), Address: n.GetAddress(), SecondAgent: n.GetSecondAgent(), RenamedTo: n.GetRenamedTo(), Trust: n.GetTrust(),
		HostMembers: n.GetHostMembers(), BootId: n.GetBootId(), Daemons: n.GetDaemons(), QueueMove: n.GetQueueMove(), NeedsPool: n.GetNeedsPool(),
		UserGroups: n.GetUserGroups(), KeptServices: n.GetKeptServices(), MissedHeartbeats: n.GetMissedHeartbeats(), Unproven: n.GetUnproven(),
	}
}

// CopyAssignment returns a shallow copy of an assignment.
func CopyAssignment(a *v1.Assignment) *v1.Assignment {
	return &v1.Assignment{
		Service: a.GetService(), Node: a.GetNode(), Wanted: a.GetWanted(), Pool: a.GetPool(), Reason: a.GetReason(), ChangeTime: a.GetChangeTime(),
		DrainDelay: a.GetDrainDelay(), DrainTimeout: a.GetDrainTimeout(), Revision: a.GetRevision(), StandIn: a.GetStandIn(),
		UnreadyTime: a.GetUnreadyTime(), RestartTime: a.GetRestartTime(), RetryTime: a.GetRetryTime(), DrainIdle: a.GetDrainIdle(),
		DnsWait: a.GetDnsWait(), AwaitedZone: a.GetAwaitedZone(),
	}
}
