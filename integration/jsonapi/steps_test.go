package jsonapi

import (
	"crypto/sha256"
	"encoding/base64"
	"time"

	"roster/integration/rig/loopback"
)

// These are the steps of the story in a cluster without faults.

func (s *story) topologies() {
	first := topology("first", "", 2)
	plan := s.call("TopologyService/PlanTopology", object{"source": first}, "plan.waves.0.moves.0")
	s.call("TopologyService/ApplyTopology", object{"source": first, "basis": plan.at("plan.basis"), "expected_revision": 0}, "changed")
	s.settles()

	// What a script reads, it can send back.
	read := s.await("TopologyService/GetTopology", nil, "revision.source", first)
	s.await("TopologyService/ApplyTopology", object{"source": read.at("revision.source"), "expected_revision": nil}, "changed", false)

	second := topology("second", "", 2)
	s.call("TopologyService/DiffTopology", object{"source": second}, "changes.0")
	s.apply(base64.StdEncoding.EncodeToString([]byte(second)))
	s.call("TopologyService/RollbackTopology", object{"revision": 1}, "revision")
	s.call("TopologyService/ListTopologyRevisions", object{"page_size": 2}, "revisions.1", "next_page_token")
	s.settles()
}

func (s *story) reads() {
	s.call("NodeService/ListNodes", nil, "nodes.4")
	s.call("NodeService/WatchNodes", nil, "nodes.0")
	s.call("NodeService/CheckStop", object{"nodes": []string{"node-1", "node-2", "node-3"}}, "reasons.0")
	s.call("AssignmentService/ListAssignments", nil, "nodes.0")
	s.call("AssignmentService/WatchAssignments", nil, "nodes.0")
	s.call("EndpointService/ListEndpoints", nil, "endpoints.0")
	s.call("EndpointService/WatchEndpoints", nil, "nodes.0")
	s.call("BackendService/GetBackends", nil, "traffic.backends.0")
	s.call("BackendService/WatchBackends", nil, "traffic.backends.0")
	s.call("EventService/ListEvents", object{"start_time": "2020-01-01T00:00:00Z"}, "events.0")
	s.call("EventService/WatchEvents", object{"after_index": 1}, "events.0")
	s.call("LoadService/ListLoad", object{"nodes": true, "history_duration": "1h"}, "load.services.0", "load.nodes.0")
	s.call("LoadService/WatchLoad", object{"history_duration": "10m"}, "load.services.0")
	s.call("WhatIfService/Simulate", object{"fail": []string{"node-1"}, "with_return": true}, "stages.0")
	s.call("WhatIfService/Survive", nil, "losses.0")
	s.call("ModelService/CompareModels", object{"load": []object{{"service": "imap", "metric": "sessions", "value": 100}}}, "models.0", "load.0")
	s.call("WhatIfService/Explain", object{"service": "imap", "node": "node-4"}, "reason.code")
	s.call("DebugService/GetProcess", nil, "goroutines")
}

func (s *story) nodes() {
	node := object{"id": "node-1"}
	s.call("NodeService/UpdateNode", object{"id": "node-1", "set_labels": object{"rack": "r1"}, "zone": nil}, "index")
	s.call("NodeService/UpdateNodes", object{"updates": []object{{"id": "node-2", "set_labels": object{"rack": "r2"}}, {"id": "node-9"}}}, "results.1")
	s.call("NodeService/CordonNode", object{"id": "node-1", "reason": "disk"}, "index")
	s.call("NodeService/UncordonNode", node, "index")
	s.call("NodeService/DrainNode", object{"id": "node-1", "timeout": "1h30m"}, "index")
	s.call("NodeService/GetNode", node, "node.settings.drain")
	s.call("NodeService/UndrainNode", node, "index")

	s.call("FreezeService/CreateFreeze", object{"duration": "10m", "reason": "audit"}, "freeze")
	s.await("ClusterService/GetStatus", nil, "status.state", "frozen")
	freezes := s.call("FreezeService/ListFreezes", nil, "freezes.0")
	s.call("FreezeService/DeleteFreeze", object{"id": freezes.at("freezes.0.id")}, "index")
	s.settles()
}

func (s *story) queues() {
	s.call("NodeService/ActivateNode", object{"id": "node-4"}, "index")
	s.call("QueueService/MoveQueue", object{"id": "node-4", "to": "node-5"}, "index")
	s.call("NodeService/GetNode", object{"id": "node-4"}, "node.queue_move")
	s.call("QueueService/CancelQueueMove", object{"id": "node-4"}, "index")
	s.call("NodeService/DeactivateNode", object{"id": "node-4"}, "index")
}

func (s *story) rollouts() {
	s.apply(topology("canary", "rollout: {canary: 1, bake: 1h}", 3))
	s.call("RolloutService/GetRollout", nil, "rollout.canary")
	s.call("RolloutService/PauseRollout", object{"reason": "looking"}, "index")
	s.await("RolloutService/GetRollout", nil, "rollout.state", "paused")
	s.call("RolloutService/ResumeRollout", nil, "index")
	s.call("RolloutService/AbortRollout", nil, "index")
	s.settles()
}

func (s *story) maintenances() {
	order := object{"nodes": []string{"node-[1-2]"}, "settings": object{"work": "command", "bake_duration": "1m", "queue": "unspecified"}}
	s.call("MaintenanceService/PlanMaintenance", order, "nodes.0")
	run := s.call("MaintenanceService/StartMaintenance", order, "run").at("run")
	node := s.call("MaintenanceService/NextMaintenanceNodes", object{"run": run}, "nodes.0").at("nodes.0")
	s.call("MaintenanceService/ReportMaintenanceNode", object{"run": run, "node": node, "outcome": "failed", "detail": "exit 1"}, "index")
	s.call("ClusterService/GetStatus", nil, "status.maintenance")
	s.call("MaintenanceService/NextMaintenanceNodes", object{"run": run, "leave": true}, "maintenance")
	s.call("MaintenanceService/ResumeMaintenance", nil, "run")
	read := s.call("MaintenanceService/GetMaintenance", nil, "maintenance.settings")
	s.call("MaintenanceService/AbortMaintenance", nil, "index")
	s.call("NodeService/UndrainNode", object{"id": node})
	s.settles()
	s.call("MaintenanceService/PlanMaintenance", object{"nodes": order["nodes"], "settings": read.at("maintenance.settings")}, "nodes.0")
}

func (s *story) reports() {
	s.call("BackendService/ReportRenderer", object{
		"name": "lb-1", "unusable": []object{{"service": "imap", "error": "connection refused", "nodes": []string{"node-1"}}},
	}, "index")
	s.call("HostService/ReportAddresses", object{"sources": []string{"192.0.2.9"}})
	s.call("VerifyService/ReportVerifier", object{"name": "office", "age": "1s500ms", "interval": "5m", "round": object{
		"start_time": time.Now(), "duration": "1.5ms",
		"results": []object{{"node": "node-1", "service": "imap", "outcome": "failed", "step": "login", "answer": "NO"}},
	}}, "index")
	s.call("VerifyService/ListVerifiers", nil, "verifiers.0")
	s.call("ClusterService/GetStatus", nil, "status.verifiers.0")
	s.call("VerifyService/ForgetVerifier", object{"name": "office"}, "index")
	s.call("BackendService/ForgetRenderer", object{"name": "lb-1"}, "index")
	s.call("DoctorService/AcceptItems", object{"items": []string{"on-call"}, "reason": "tested"}, "index")
	s.call("DoctorService/GetChecklist", nil, "items.0.name", "open_items")
	s.call("DoctorService/WithdrawItems", object{"items": []string{"on-call"}}, "index")
	s.await("DoctorService/ConfirmBackup", object{"kind": "snapshot"}, "counts", false)
}

func (s *story) members() {
	list := s.call("ClusterService/ListMembers", nil, "members.2")
	if version := list.at("members.0.version"); version != s.file.Info.Version {
		s.t.Errorf("the file has the version %q, and the members have %q", s.file.Info.Version, version)
	}
	// The new member is a changed copy of an answer. Nothing listens at its ports.
	member, ports := list.at("members.0").(object), loopback.Ports(s.t, 2)
	member["id"], member["name"] = "5b1f0c1e-7a52-4c0b-9d53-0c6a4f3e2d19", "member-4"
	member["address"], member["raft_address"] = loopback.Address(ports[0]), loopback.Address(ports[1])
	s.call("ClusterService/JoinMember", object{"member": member}, "members.3")
	s.call("ClusterService/RemoveMember", object{"id": member["id"]}, "index")
	s.call("ClusterService/TransferLeadership", nil, "leader")
	s.call("ClusterService/SnapshotMember", nil, "size_bytes")
	s.call("ClusterService/SaveSnapshot", nil, "data")
}

func (s *story) certificates() {
	hash := sha256.Sum256([]byte("a secret"))
	created := s.call("AuthorityService/CreateToken", object{
		"kind": "agent", "lifetime": "10m", "secret_hash": "base64:" + base64.StdEncoding.EncodeToString(hash[:]),
	}, "token.id", "fingerprints.0")
	s.call("AuthorityService/ListTokens", nil, "tokens.0")
	s.call("AuthorityService/RevokeToken", object{"id": created.at("token.id")}, "index")
	s.call("UserService/ListUsers", nil, "users.0")
	s.call("RevocationService/RevokeCertificates", object{"party": "user/vera"}, "revocation")
	s.call("RevocationService/ListRevocations", nil, "revocations.0")
	s.call("AuthorityService/RotateAuthority", nil, "index")
	s.call("AuthorityService/GetAuthority", nil, "authorities.1")
}
