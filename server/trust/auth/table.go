package auth

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/proto/english"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// These are sets of roles that may call a method.
var (
	// readers may read everything about the cluster, except a snapshot.
	readers = []identity.Role{identity.Viewer, identity.Operator, identity.Admin, identity.Member}
	// operators may do the daily work, within the topology that an admin has written.
	operators = []identity.Role{identity.Operator, identity.Admin}
	// admins may change the cluster's topology and members, and read its secrets.
	admins = []identity.Role{identity.Admin}
	// savers may save a backup.
	savers = []identity.Role{identity.Admin, identity.Backup}
	// readersAndSavers is for the few reads that a backup needs.
	readersAndSavers = slices.Concat(readers, []identity.Role{identity.Backup})
	// joiners may add a member to the cluster. The caller is an admin, or the new
	// member itself.
	joiners = []identity.Role{identity.Admin, identity.Member}
	agents  = []identity.Role{identity.Agent}
	members = []identity.Role{identity.Member}
	anybody = identity.Roles()
)

// table has every method that may be called, by its full name. All other methods are
// denied.
var table = map[string][]identity.Role{
	v1.TopologyService_PlanTopology_FullMethodName:          readers,
	v1.TopologyService_ApplyTopology_FullMethodName:         admins,
	v1.TopologyService_GetTopology_FullMethodName:           readers,
	v1.TopologyService_ListTopologyRevisions_FullMethodName: readers,
	v1.TopologyService_DiffTopology_FullMethodName:          readers,
	v1.TopologyService_RollbackTopology_FullMethodName:      operators,

	v1.NodeService_ListNodes_FullMethodName:    readers,
	v1.NodeService_GetNode_FullMethodName:      readers,
	v1.NodeService_WatchNodes_FullMethodName:   readers,
	v1.NodeService_UpdateNode_FullMethodName:   operators,
	v1.NodeService_UpdateNodes_FullMethodName:  operators,
	v1.NodeService_CordonNode_FullMethodName:   operators,
	v1.NodeService_UncordonNode_FullMethodName: operators,
	v1.NodeService_RemoveNode_FullMethodName:   operators,

	v1.NodeService_DrainNode_FullMethodName:      operators,
	v1.NodeService_UndrainNode_FullMethodName:    operators,
	v1.NodeService_ActivateNode_FullMethodName:   operators,
	v1.NodeService_DeactivateNode_FullMethodName: operators,
	v1.NodeService_AdoptNode_FullMethodName:      operators,
	v1.NodeService_RetryNode_FullMethodName:      operators,
	v1.NodeService_ReplaceNode_FullMethodName:    operators,
	v1.NodeService_CheckStop_FullMethodName:      readers,

	v1.QueueService_MoveQueue_FullMethodName:       operators,
	v1.QueueService_CancelQueueMove_FullMethodName: operators,

	v1.PlanService_ListPlans_FullMethodName:   readers,
	v1.PlanService_GetPlan_FullMethodName:     readers,
	v1.PlanService_ApprovePlan_FullMethodName: operators,
	v1.PlanService_RejectPlan_FullMethodName:  operators,

	v1.RolloutService_GetRollout_FullMethodName:    readers,
	v1.RolloutService_PauseRollout_FullMethodName:  operators,
	v1.RolloutService_ResumeRollout_FullMethodName: operators,
	v1.RolloutService_AbortRollout_FullMethodName:  operators,

	v1.MaintenanceService_PlanMaintenance_FullMethodName:       readers,
	v1.MaintenanceService_GetMaintenance_FullMethodName:        readers,
	v1.MaintenanceService_StartMaintenance_FullMethodName:      operators,
	v1.MaintenanceService_NextMaintenanceNodes_FullMethodName:  operators,
	v1.MaintenanceService_ReportMaintenanceNode_FullMethodName: operators,
	v1.MaintenanceService_ResumeMaintenance_FullMethodName:     operators,
	v1.MaintenanceService_AbortMaintenance_FullMethodName:      operators,

	v1.WhatIfService_Simulate_FullMethodName: readers,
	v1.WhatIfService_Survive_FullMethodName:  readers,
	v1.WhatIfService_Explain_FullMethodName:  readers,

	v1.ModelService_CompareModels_FullMethodName: readers,

	v1.FreezeService_CreateFreeze_FullMethodName: operators,
	v1.FreezeService_DeleteFreeze_FullMethodName: operators,
	v1.FreezeService_ListFreezes_FullMethodName:  readers,

	v1.RevocationService_RevokeCertificates_FullMethodName: admins,
	v1.RevocationService_ListRevocations_FullMethodName:    readers,

	v1.UserService_ListUsers_FullMethodName: readers,

	v1.SafeModeService_GetSafeMode_FullMethodName:  readers,
	v1.SafeModeService_ExitSafeMode_FullMethodName: operators,

	v1.AssignmentService_ListAssignments_FullMethodName:  readers,
	v1.AssignmentService_WatchAssignments_FullMethodName: readers,

	v1.EndpointService_ListEndpoints_FullMethodName:  readers,
	v1.EndpointService_WatchEndpoints_FullMethodName: readers,
	v1.BackendService_GetBackends_FullMethodName:     readers,
	v1.BackendService_WatchBackends_FullMethodName:   readers,
	v1.BackendService_ReportRenderer_FullMethodName:  identity.UserRoles(),
	v1.HostService_ReportAddresses_FullMethodName:    identity.UserRoles(),
	v1.BackendService_ForgetRenderer_FullMethodName:  operators,
	v1.DebugService_GetProcess_FullMethodName:        admins,
	v1.IncidentService_ListIncidents_FullMethodName:  readers,
	v1.IncidentService_GetIncident_FullMethodName:    readers,
	v1.VerifyService_ListVerifiers_FullMethodName:    readers,
	v1.VerifyService_ReportVerifier_FullMethodName:   identity.UserRoles(),
	v1.VerifyService_ForgetVerifier_FullMethodName:   operators,

	v1.UserGroupService_ExplainUser_FullMethodName:   readers,
	v1.UserGroupService_ConfirmFenced_FullMethodName: operators,

	v1.ClusterService_GetStatus_FullMethodName:          readersAndSavers,
	v1.ClusterService_GetPastStatus_FullMethodName:      readers,
	v1.ClusterService_ListMembers_FullMethodName:        readers,
	v1.ClusterService_JoinMember_FullMethodName:         joiners,
	v1.ClusterService_RemoveMember_FullMethodName:       admins,
	v1.ClusterService_TransferLeadership_FullMethodName: operators,
	v1.ClusterService_SnapshotMember_FullMethodName:     operators,
	// A snapshot has the whole state, also the requests of every caller.
	v1.ClusterService_SaveSnapshot_FullMethodName: savers,

	v1.DoctorService_GetChecklist_FullMethodName:  readersAndSavers,
	v1.DoctorService_AcceptItems_FullMethodName:   operators,
	v1.DoctorService_WithdrawItems_FullMethodName: operators,
	v1.DoctorService_ConfirmBackup_FullMethodName: savers,

	v1.EventService_ListEvents_FullMethodName:  readers,
	v1.EventService_WatchEvents_FullMethodName: readers,

	v1.LoadService_ListLoad_FullMethodName:  readers,
	v1.LoadService_WatchLoad_FullMethodName: readers,

	v1.AgentService_Session_FullMethodName: agents,

	v1.AuthorityService_CreateToken_FullMethodName:     admins,
	v1.AuthorityService_ListTokens_FullMethodName:      readers,
	v1.AuthorityService_RevokeToken_FullMethodName:     admins,
	v1.AuthorityService_GetAuthority_FullMethodName:    readersAndSavers,
	v1.AuthorityService_RotateAuthority_FullMethodName: admins,

	// Join is the only method that needs no client certificate.
	v1.CertificateService_Join_FullMethodName:             anybody,
	v1.CertificateService_RenewCertificate_FullMethodName: anybody,
	// Current members may call CreateUser, so that root on a member's host can create an admin
	// after all admin certificates have expired. That host has the authority's key anyway.
	v1.CertificateService_CreateUser_FullMethodName:      {identity.Admin, identity.Member},
	v1.CertificateService_ExportAuthority_FullMethodName: savers,

	peerv1.PeerService_Propose_FullMethodName:     members,
	peerv1.PeerService_ReadIndex_FullMethodName:   members,
	peerv1.PeerService_Relay_FullMethodName:       members,
	peerv1.PeerService_Promote_FullMethodName:     members,
	peerv1.PeerService_Membership_FullMethodName:  members,
	peerv1.PeerService_Contacts_FullMethodName:    members,
	peerv1.PeerService_EndRevoked_FullMethodName:  members,
	peerv1.PeerService_HashState_FullMethodName:   members,
	peerv1.PeerService_WaitApplied_FullMethodName: members,
	peerv1.PeerService_Reach_FullMethodName:       members,
	peerv1.PeerService_Locate_FullMethodName:      members,
	peerv1.PeerService_Announce_FullMethodName:    members,

	peerv1.FigureService_ListFigures_FullMethodName: members,
	peerv1.FigureService_ReadLoad_FullMethodName:    members,
	peerv1.FigureService_GetScaled_FullMethodName:   members,

	"/grpc.health.v1.Health/Check":                                   anybody,
	"/grpc.health.v1.Health/List":                                    anybody,
	"/grpc.health.v1.Health/Watch":                                   anybody,
	"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo":      anybody,
	"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo": anybody,
}

// AllowedCalls returns the calls of the public API that the caller may make, such as
// `NodeService/DrainNode`, sorted. Without certificates, every caller may make all calls.
func AllowedCalls(ctx context.Context) []string {
	c, _ := ctx.Value(callerKey{}).(caller)
	if !c.proven {
		return CallsOf(identity.Identity{})
	}
	return CallsOf(c.identity)
}

// CallsOf is like AllowedCalls for a given identity. The zero identity means that the
// cluster runs without certificates, so all calls are allowed.
func CallsOf(who identity.Identity) []string {
	var allowed []string
	for method, roles := range table {
		call, public := strings.CutPrefix(method, "/roster.v1.")
		if public && (who.IsZero() || slices.Contains(roles, who.Role)) {
			allowed = append(allowed, call)
		}
	}
	slices.Sort(allowed)
	return allowed
}

// CheckRole returns an error if the caller's role may not call method, which is a full
// name such as "/roster.v1.NodeService/DrainNode".
func CheckRole(method string, who identity.Identity) error {
	roles := table[method]
	switch {
	case roles == nil:
		return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole, "%s asked for %s, which nobody may call here", who, method)
	case !slices.Contains(roles, who.Role):
		return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole,
			"%s may not call %s: its role is %s, needed is %s", who, method, who.Role, english.Or(roles))
	}
	return nil
}
