package jsonapi

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"roster/client/identity"
	"roster/integration/rig/cluster"
)

// These are the steps of the story with faults and refusals.

// servingNode returns a node that serves imap.
func (s *story) servingNode() string {
	s.t.Helper()
	const first = "status.services.imap.nodes.0"
	return s.call("ClusterService/GetStatus", nil, first).at(first).(string)
}

// plans kills an agent, so that Roster proposes a repair.
func (s *story) plans() {
	s.apply(topology("approved", "repair: approve", 2))
	s.settles()
	lost := s.servingNode()
	s.agents[lost].Kill()
	plan := object{"id": s.call("PlanService/ListPlans", nil, "plans.0").at("plans.0.id")}
	s.call("PlanService/GetPlan", plan, "plan.id")
	s.call("PlanService/RejectPlan", plan, "index")
	s.call("PlanService/ApprovePlan", plan, "index")
	s.agents[lost].Start()
	s.apply(topology("automatic", "", 2))
	s.settles()
}

// lostNodes kills so many agents that Roster enters safe mode.
func (s *story) lostNodes() {
	serving := s.servingNode()
	for _, id := range []string{serving, "node-4", "node-5"} {
		s.agents[id].Kill()
	}
	s.call("SafeModeService/GetSafeMode", nil, "safe_mode")
	s.call("ClusterService/GetStatus", nil, "status.findings.0")
	s.await("NodeService/GetNode", object{"id": "node-5"}, "node.state", "down")
	s.call("NodeService/RetryNode", object{"id": serving}, "index")
	incidents := s.call("IncidentService/ListIncidents", nil, "incidents.0")
	s.call("IncidentService/GetIncident", object{"id": incidents.at("incidents.0.id")}, "incident")
	s.call("ClusterService/GetPastStatus", nil, "status.nodes.0")
	s.call("SafeModeService/ExitSafeMode", object{"duration": "1h", "reason": "they are off"}, "index")
	s.call("NodeService/ReplaceNode", object{"id": "node-4"}, "index")
	s.call("NodeService/RemoveNode", object{"id": "node-4", "force": true}, "index")
	s.agents[serving].Start()
	s.agents["node-5"].Start()
	s.settles()
}

func (s *story) refusals() {
	folder := filepath.Join(s.Dir, "vera")
	s.Order(bound, "user", "create", "vera", "--role", "viewer", "--out", folder)
	viewer := s.clientWith(s.tlsOf(identity.In(folder)))
	withoutCertificate := s.tlsOf(s.Admin())
	withoutCertificate.GetClientCertificate = nil
	stranger := s.clientWith(withoutCertificate)
	for _, path := range s.file.Calls() {
		call := strings.TrimPrefix(path, callPrefix)
		s.refused(stranger, call, []byte(`{}`), http.StatusUnauthorized, "UNAUTHENTICATED")
		s.refused(s.admin, call, []byte(`{"colour": "red"}`), http.StatusBadRequest, "INVALID_ARGUMENT")
	}
	for _, c := range []struct {
		client  *http.Client
		call    string
		request object
		status  int
		reason  string
	}{
		{viewer, "NodeService/DrainNode", object{"id": "node-1"}, http.StatusForbidden, "WRONG_ROLE"},
		{viewer, "ClusterService/SaveSnapshot", nil, http.StatusForbidden, "WRONG_ROLE"},
		{s.admin, "NodeService/DrainNode", object{"id": "node-9"}, http.StatusNotFound, "NO_SUCH_NODE"},
		{s.admin, "TopologyService/ApplyTopology", object{"source": "name: ["}, http.StatusBadRequest, "BAD_TOPOLOGY"},
		{s.admin, "NodeService/CordonNode", object{"id": "node-1", "expected_generation": 9999}, http.StatusConflict, "STALE_GENERATION"},
		{s.admin, "UserGroupService/ExplainUser", object{"user": "ann@example.org"}, http.StatusBadRequest, "IMPOSSIBLE"},
		{s.admin, "UserGroupService/ConfirmFenced", object{"id": "node-1"}, http.StatusBadRequest, "HOST_NOT_OFF"},
	} {
		s.refused(c.client, c.call, s.encode(c.call, c.request), c.status, c.reason)
	}
}

// lostMembers kills the members, that of the watches last.
func (s *story) lostMembers() {
	s.Members[2].Kill()
	s.Members[1].Kill()
	s.await("ClusterService/GetStatus", nil, "status.state", "no_quorum")
	s.call("NodeService/ListNodes", object{"stale": true}, "nodes.0")
	s.refused(s.admin, "NodeService/CordonNode", []byte(`{"id": "node-1"}`), http.StatusServiceUnavailable, "NO_LEADER")
	cluster.Until(s.t, bound, "the watch that needs a leader ends with an error", func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if line := s.lastLines["LoadService/WatchLoad"]; line.status != http.StatusOK || line.at("code") != "unavailable" {
			return fmt.Errorf("HTTP %d, and the last line is %v", line.status, line.body)
		}
		return nil
	})
	s.Members[0].Kill()
}

// olderState gives the stopped members their data back after a change, so that an agent is ahead.
func (s *story) olderState() {
	older := s.t.TempDir()
	for _, m := range s.Members {
		if err := os.CopyFS(filepath.Join(older, m.Name), os.DirFS(m.Data)); err != nil {
			s.t.Fatal(err)
		}
		m.Start()
	}
	node := object{"id": s.servingNode()}
	s.call("NodeService/DrainNode", node)
	s.until("NodeService/GetNode", node, "has no assignment", func(a answer) bool { return !a.has("node.assignments") })
	for _, m := range s.Members {
		m.Kill()
	}
	for _, m := range s.Members {
		if err := os.RemoveAll(m.Data); err != nil {
			s.t.Fatal(err)
		}
		if err := os.CopyFS(m.Data, os.DirFS(filepath.Join(older, m.Name))); err != nil {
			s.t.Fatal(err)
		}
		m.Start()
	}
	s.call("NodeService/GetNode", node, "node.ahead")
	s.call("NodeService/AdoptNode", node, "index")
}
